using System.Diagnostics;

namespace Synod.Repository.Tests;

/// <summary>A copy of the scripts in an empty repository, with a stand-in for the SDK.</summary>
internal static class ScriptCopy
{
    /// <summary>Runs commands there. The variable FAILS names a command of the SDK or a job that fails.</summary>
    public static async Task<(int ExitCode, string Output)> RunAsync(string commands)
    {
        var directory = Directory.CreateTempSubdirectory("synod-test-").FullName;
        try
        {
            var script = $$"""
                exec 2>&1; cd {{directory}}; mkdir .ci bin eng src tools
                cp -R '{{Repository.Root}}'/eng/{build,release,test,publish.sh} eng
                cp '{{Repository.Root}}/test.sh' .
                mkdir eng/lint; cp '{{Repository.Root}}'/eng/lint/lint* eng/lint
                cp '{{Repository.Root}}/.ci/run' .ci
                touch Directory.Build.props Directory.Packages.props global.json bin/gcc bin/objcopy
                cat >bin/dotnet <<END
                #!$(command -v bash)
                END
                cat >>bin/dotnet <<'END'
                [[ -z $FAILS || "$1 $*" != @("$FAILS "*|test*"=$FAILS.trx"*) ]] || exit 1
                case $1 in
                  test) echo "Passed!  - Failed: 0, Passed: 1, Skipped: 0" ;;
                  *Simulator.dll) echo "100 passed, 0 failed" ;;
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
