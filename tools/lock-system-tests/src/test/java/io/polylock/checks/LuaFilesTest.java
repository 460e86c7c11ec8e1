// SPDX-License-Identifier: Apache-2.0
package io.polylock.checks;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import io.polylock.redis.FencedWrites;
import io.polylock.redis.internal.script.Script;
import io.polylock.redissupport.internal.LuaScript;
import java.io.IOException;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** Keeps the directory {@code lua} of each Redis module equal to the scripts that it sends. {@code -Dpolylock.lua.update=true} writes the files. */
class LuaFilesTest {

    private static final Path ROOT = Path.of(System.getProperty("polylock.root"));
    private static final Map<String, String> PREFIXES =
            Map.of("ReadScripts", "read-", "QuorumScripts", "quorum-", "SharedScripts", "shared-");

    private record Source(String constant, String text) {
        String file() {
            return "-- Generated from " + constant + ". Edit that constant, not this file. This line is not sent.\n"
                    + text;
        }
    }

    @Test
    void redis() throws Exception {
        Map<String, Source> sent = scriptsOf("io.polylock.redis.internal");
        sent.put("fenced-write.lua", new Source("FencedWrites.SCRIPT", FencedWrites.SCRIPT));
        assertFiles(ROOT.resolve("lock-redis-simple/lua"), sent);
    }

    @Test
    void redisson() throws Exception {
        assertFiles(ROOT.resolve("lock-redisson/lua"), scriptsOf("io.polylock.redisson.internal"));
    }

    private static void assertFiles(Path directory, Map<String, Source> sent) throws IOException {
        for (Map.Entry<String, Source> script : sent.entrySet()) {
            Path file = directory.resolve(script.getKey());
            if (Boolean.getBoolean("polylock.lua.update")) {
                Files.writeString(file, script.getValue().file());
            }
            assertThat(Files.readString(file))
                    .as(file + ", which is generated: edit " + script.getValue().constant()
                            + ", and then run this test with -Dpolylock.lua.update=true")
                    .isEqualTo(script.getValue().file());
        }
        assertThat(directory.toFile().list()).containsExactlyInAnyOrderElementsOf(sent.keySet());
    }

    /** Finds the constants that are scripts, and names a file after each. */
    private static Map<String, Source> scriptsOf(String internalPackage) throws IllegalAccessException {
        Map<String, Source> scripts = new TreeMap<>();
        for (JavaClass type : new ClassFileImporter().importPackages(internalPackage + ".script")) {
            for (Field field : type.reflect().getDeclaredFields()) {
                if (Modifier.isStatic(field.getModifiers())
                        && List.of(Script.class, LuaScript.class).contains(field.getType())) {
                    field.setAccessible(true);
                    String name = PREFIXES.getOrDefault(type.getSimpleName(), "")
                            + field.getName().toLowerCase(Locale.ROOT).replace('_', '-');
                    scripts.put(
                            name + ".lua",
                            new Source(type.getSimpleName() + "." + field.getName(), textOf(field.get(null))));
                }
            }
        }
        return scripts;
    }

    private static String textOf(Object script) {
        return script instanceof Script ofJedis ? new String(ofJedis.text(), UTF_8) : ((LuaScript) script).text();
    }
}
