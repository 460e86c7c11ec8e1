#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Takes locks with each supported line of Spring Boot and the Jedis that it chooses: ./run.sh [VERSION...]
# Wants the jars of Polylock: mvn package -Dmaven.test.skip. Puts them into the local Maven repository, where a user's are.
set -eu
cd "$(dirname "$0")"
root=../..
[ $# -gt 0 ] || set -- 4.0.10 4.1.3 4.2.1
version=$(sed -n 's|.*<polylock>\(.*\)</polylock>.*|\1|p' pom.xml)

maven() { mvn -q -B -ntp "$@"; }
installed() { maven install:install-file -DpomFile="$root/$1/pom.xml" -Dfile="$root/$1/$2"; }

installed . pom.xml
installed lock-bom pom.xml
for module in lock-api lock-engine lock-redis-support lock-redis-simple tools/lock-servers integrations/lock-spring-boot-starter; do
  installed "$module" "target/$(basename "$module")-$version.jar"
done
for boot; do
  maven -Dboot="$boot" dependency:build-classpath -Dmdep.outputFile=target/class-path.txt
  class_path=target/classes:$(cat target/class-path.txt)
  javac -parameters -proc:none -cp "$class_path" -d target/classes src/main/java/com/example/shop/*.java
  echo "Spring Boot $boot:"
  java -cp "$class_path" com.example.shop.LockedShop
  java -cp "$class_path" com.example.shop.Shop
done
