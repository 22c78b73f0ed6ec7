using System.Diagnostics;

namespace Synod.Repository.Tests;

/// <summary>What <c>./run.sh</c> is made of works with the tools of Linux and of macOS.</summary>
[Trait("Category", "System")]
public sealed class ScriptTests
{
    private static readonly string[] Scripts = ["run.sh", "eng/publish.sh", "eng/build/sdk.sh", "eng/build/lock.sh"];

    [Theory]
    [InlineData("flock")]
    [InlineData("sha256sum")]
    [InlineData("readlink -f")]
    [InlineData("-printf")]
    [InlineData("timeout ")]
    [InlineData("mapfile")]
    [InlineData("declare -A")]
    public void No_script_of_a_user_needs_what_macOS_lacks(string word) =>
        Assert.All(Scripts, script => Assert.DoesNotContain(
        Repository.Read(script).Split('\n').Where(line => !line.TrimStart().StartsWith('#')),
        line => line.Contains(word, StringComparison.Ordinal)));

    [Theory]
    [InlineData("true", 0, "true", false)]
    [InlineData("echo error NU1102; exit 1", 0, "true false", true)]
    [InlineData("echo error IL3050; exit 1", 1, "true true", false)]
    [InlineData("kill -TERM $PPID; exit 1", 143, "true true", false)]
    public async Task Only_a_failure_of_the_native_tools_leads_to_a_build_for_the_runtime(
        string nativeBuild, int exitCode, string builds, bool warns)
    {
        if (!OperatingSystem.IsLinux())
        {
            return; // Only there the script builds a native executable.
        }
        var directory = Directory.CreateTempSubdirectory("synod-test-").FullName;
        try
        {
            // The script runs twice in an empty copy of the repository, with stand-ins for all tools.
            var line = $$"""
                cd {{directory}}; mkdir bin eng src tools; cp -R {{Repository.PathOf("eng")}}/{build,publish.sh} eng
                touch Directory.Build.props Directory.Packages.props global.json bin/gcc bin/objcopy
                cat >bin/dotnet <<'END'
                #!/usr/bin/env bash
                [ "$1" = publish ] || { echo 11.0; exit; }
                echo "$NativeExecutable" >>builds
                [ "$NativeExecutable" = false ] || { {{nativeBuild}}; }
                mkdir "$6"; install /dev/null "$6/synod"
                END
                chmod +x bin/*; export PATH=$PWD/bin:$PATH; unset NativeExecutable
                eng/publish.sh >first 2>&1; eng/publish.sh >second 2>&1
                """;
            using var process = Process.Start("bash", ["-c", line]);
            await process.WaitForExitAsync();
            Assert.Equal(exitCode, process.ExitCode);
            Assert.Equal(builds.Split(' '), await File.ReadAllLinesAsync(Path.Combine(directory, "builds")));
            var output = await File.ReadAllTextAsync(Path.Combine(directory, "second"));
            Assert.Equal(warns, output.Contains("is not native", StringComparison.Ordinal));
        }
        finally
        {
            Directory.Delete(directory, recursive: true);
        }
    }

    [Fact]
    public async Task The_quick_build_and_the_native_one_keep_their_files()
    {
        if (!OperatingSystem.IsLinux())
        {
            return; // Only there the script builds a native executable.
        }
        var (exitCode, output) = await ScriptCopy.RunAsync("""
            show() { echo "$("$@" 2>/dev/null | sed 's|.*/artifacts/||') $(cut -c3- artifacts/synod/synod)"; }
            show eng/publish.sh --quick; show eng/publish.sh --quick
            show eng/publish.sh; cut -c3- artifacts/synod-quick/synod; show eng/publish.sh --quick
            echo change >src/new; show eng/publish.sh --quick
            NativeExecutable=true show eng/publish.sh --quick
            """);
        Assert.Equal(0, exitCode);
        Assert.Equal(
            """
            synod-quick/synod build 1, native false
            synod-quick/synod build 1, native false
            synod/synod build 2, native true
            build 1, native false
            synod/synod build 2, native true
            synod-quick/synod build 3, native false
            synod/synod build 4, native true
            """,
            output);
    }

    [Fact]
    public async Task A_build_without_symbols_is_enough_for_tests_and_a_first_cluster_but_not_for_a_server()
    {
        if (!OperatingSystem.IsLinux())
        {
            return; // Only there the script builds a native executable.
        }
        var (exitCode, output) = await ScriptCopy.RunAsync("""
            show() { env "$@" >/dev/null 2>&1; wc -l <builds; }
            show NativeDebugSymbols=false eng/publish.sh; show NativeDebugSymbols=false eng/publish.sh
            show eng/publish.sh --quick
            show eng/publish.sh; show eng/publish.sh; show NativeDebugSymbols=false eng/publish.sh
            """);
        Assert.Equal((0, "1 1 1 2 2 2"), (exitCode, output.Replace('\n', ' ')));
    }

    [Fact]
    public async Task Only_one_script_at_a_time_has_the_lock_and_a_dead_one_loses_it()
    {
        if (OperatingSystem.IsWindows())
        {
            return; // The scripts are not for Windows.
        }
        var directory = Directory.CreateTempSubdirectory("synod-test-").FullName;
        try
        {
            // The lock of a process that is gone; no process has this number.
            File.CreateSymbolicLink(Path.Combine(directory, "lock.1"), "999999999");
            var line = $". {Repository.PathOf("eng/build/lock.sh")}; cd {directory}; take_lock lock 2>/dev/null; mkdir alone && sleep 0.05 && rmdir alone";
            var processes = Enumerable.Range(0, 8).Select(_ => Process.Start("bash", ["-euc", line])).ToList();
            foreach (var process in processes)
            {
                await process.WaitForExitAsync();
                Assert.Equal(0, process.ExitCode);
                process.Dispose();
            }
        }
        finally
        {
            Directory.Delete(directory, recursive: true);
        }
    }
}
