using System.Diagnostics;

namespace Synod.Repository.Tests;

/// <summary>What <c>./run.sh</c> is made of works with the tools of Linux and of macOS.</summary>
public sealed class ScriptTests
{
    private static readonly string[] Scripts = ["run.sh", "eng/publish.sh", "eng/sdk.sh", "eng/lock.sh"];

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
                cd {{directory}}; mkdir bin eng src tools; cp {{Repository.PathOf("eng")}}/*.* eng
                touch Directory.Build.props Directory.Packages.props global.json bin/gcc bin/objcopy
                cat >bin/dotnet <<'END'
                #!/usr/bin/env bash
                [ "$1" = publish ] || { echo 10.0; exit; }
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
        var (exitCode, output) = await RunInCopyAsync("""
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
        var (exitCode, output) = await RunInCopyAsync("""
            show() { env "$@" >/dev/null 2>&1; wc -l <builds; }
            show NativeDebugSymbols=false eng/publish.sh; show NativeDebugSymbols=false eng/publish.sh
            show eng/publish.sh --quick
            show eng/publish.sh; show eng/publish.sh; show NativeDebugSymbols=false eng/publish.sh
            """);
        Assert.Equal((0, "1 1 1 2 2 2"), (exitCode, output.Replace('\n', ' ')));
    }

    [Theory]
    [InlineData("./test.sh", 0, "15 passed, 0 failed")]
    [InlineData("FAILS=Synod.Fast.Tests ./test.sh", 1, "14 passed, 1 failed")]
    [InlineData("FAILS=Packages ./test.sh", 1, "14 passed, 1 failed")]
    [InlineData("FAILS=build ./test.sh", 1, "2 passed, 1 failed")]
    [InlineData("FAILS=publish ./test.sh", 1, "12 passed, 1 failed")]
    [InlineData("FAILS=format ./test.sh --quick", 1, "8 passed, 1 failed")]
    [InlineData("mkdir src/Synod.Fast; touch src/Synod.Fast/New.cs; ./test.sh --quick", 0, "10 passed, 0 failed")]
    [InlineData("./test.sh fast", 0, "1 passed, 0 failed")]
    [InlineData("./test.sh src/Synod.Fast/ Some_test", 0, "1 passed, 0 failed")]
    [InlineData("./test.sh slow", 2, "  endtoend fast")]
    public async Task The_last_line_of_a_test_run_counts_every_job(string command, int exitCode, string lastLine)
    {
        if (!OperatingSystem.IsLinux())
        {
            return; // The script needs GNU's tools.
        }
        var (code, output) = await RunInCopyAsync($$"""
            for name in Fast EndToEnd; do
              mkdir -p tests/Synod.$name.Tests; touch tests/Synod.$name.Tests/Synod.$name.Tests.csproj
            done
            echo 'need_test_tools() { :; }' >eng/test-tools.sh; echo 'lint_all() { :; }' >eng/lint.sh
            echo 'computing_projects=(C1 C2) short_projects=(S1 S2 S3 S4 S5 S6 S7)' >>eng/test-projects.sh
            git init -q; git add .; git -c user.name=a -c user.email=a@b -c commit.gpgsign=false commit -qm first
            {{command}}
            """);
        Assert.Equal((exitCode, lastLine), (code, output.Split('\n')[^1]));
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
            var line = $". {Repository.PathOf("eng/lock.sh")}; cd {directory}; take_lock lock 2>/dev/null; mkdir alone && sleep 0.05 && rmdir alone";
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

    /// <summary>Runs commands beside a copy of the scripts. FAILS names a command or a job that fails.</summary>
    private static async Task<(int ExitCode, string Output)> RunInCopyAsync(string commands)
    {
        var directory = Directory.CreateTempSubdirectory("synod-test-").FullName;
        try
        {
            var script = $$"""
                exec 2>&1; cd {{directory}}; mkdir bin eng src tools
                cp '{{Repository.Root}}'/eng/*.* eng; cp '{{Repository.Root}}/test.sh' .
                touch Directory.Build.props Directory.Packages.props global.json bin/gcc bin/objcopy
                cat >bin/dotnet <<'END'
                #!/usr/bin/env bash
                [[ -z $FAILS || "$1 $*" != @("$FAILS "*|test*"=$FAILS.trx"*) ]] || exit 1
                case $1 in
                  test) echo "Passed!  - Failed: 0, Passed: 1, Skipped: 0" ;;
                  publish) echo >>builds; mkdir "$6"; install /dev/null "$6/synod"
                    echo ": build $(wc -l <builds), native $NativeExecutable" >"$6/synod" ;;
                  *) echo 10.0 ;;
                esac
                END
                chmod +x bin/*; export PATH=$PWD/bin:$PATH; unset NativeExecutable NativeDebugSymbols TESTED_SYNOD
                {{commands}}
                """;
            var start = new ProcessStartInfo("bash", ["-c", script]) { RedirectStandardOutput = true };
            using var process = Process.Start(start)!;
            var output = await process.StandardOutput.ReadToEndAsync();
            await process.WaitForExitAsync();
            return (process.ExitCode, output.TrimEnd());
        }
        finally
        {
            Directory.Delete(directory, recursive: true);
        }
    }
}
