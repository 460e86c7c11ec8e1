<?xml version="1.0" encoding="UTF-8"?>
<!-- SPDX-License-Identifier: Apache-2.0 -->
<assembly xmlns="http://maven.apache.org/ASSEMBLY/2.2.0">
  <id>bin</id>
  <formats>
    <format>tar.gz</format>
  </formats>
  <baseDirectory>polylock-${project.version}</baseDirectory>
  <files>
    <file>
      <source>${installation}/polylock</source>
      <fileMode>0755</fileMode>
    </file>
    <file>
      <source>${installation}/polylock.jar</source>
      <fileMode>0644</fileMode>
    </file>
    <file>
      <source>${polylock.root}/LICENSE</source>
      <fileMode>0644</fileMode>
    </file>
  </files>
</assembly>
