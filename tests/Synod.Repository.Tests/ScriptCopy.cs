using System.Diagnostics;

namespace Synod.Repository.Tests;

/// <summary>A copy of the scripts in an empty repository, with a stand-in for the SDK.</summary>
internal static class ScriptCopy
{
    /// <summary>
    /// Runs commands there. The variable FAILS names a command of the SDK, a job or a project that fails. CRASHES names
    /// a project that ends without a result.
    /// </summary>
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
                  test) projects=$2; [[ $2 != *.slnf ]] || projects=$(<"$2"); code=0
                    for project in ${projects//,/ }; do
                      [[ $project =~ ([^/]*)\.(csproj|dll) ]] || continue
                      result='Passed!  - Failed: 0, Passed: 1'
                      [ "${BASH_REMATCH[1]}" != "$FAILS" ] || { result='Failed!  - Failed: 1, Passed: 0'; code=1; }
                      [ "${BASH_REMATCH[1]}" != "$CRASHES" ] || { code=1; continue; }
                      echo "$result, Skipped: 0, Duration: 1 s - ${BASH_REMATCH[1]}.dll"
                    done; exit $code ;;
                  *Simulator.dll) echo "100 passed, 0 failed" ;;
                  publish) echo >>builds; mkdir "$6"; install /dev/null "$6/synod"
                    echo ": build $(wc -l <builds), native $NativeExecutable" >"$6/synod" ;;
                  *) echo 11.0 ;;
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
