namespace Synod.Repository.Tests;

/// <summary>What <c>./test.sh</c> runs and counts. Each project has one test in the stand-in for the SDK.</summary>
[Trait("Category", "System")]
[Trait("System", "Linux")]
public sealed class TestScriptTests
{
    /// <summary>Store uses Engine, and Other uses neither. Only Other has tests that need the system.</summary>
    private const string Projects = """
        project() {
          mkdir -p $1/$2; echo >$1/$2/$2.csproj
          for used in "${@:3}"; do echo "<ProjectReference Include=\"$used/x.csproj\" />" >>$1/$2/$2.csproj; done
        }
        project src/Core Synod.Engine; project src Synod.Store ../Core/Synod.Engine; project src Synod.Other
        project tests/Core Synod.Engine.Tests ../../../src/Core/Synod.Engine
        project tools Synod.Simulator ../../src/Synod.Store; project samples Synod.Sample
        for name in Store Other; do project tests Synod.$name.Tests ../../src/Synod.$name; done
        project tests Synod.Simulation.Tests ../../tools/Synod.Simulator
        for name in Repository EndToEnd Api.Console; do project tests Synod.$name.Tests; done
        echo 'Trait("Category", "System")' >tests/Synod.Other.Tests/A.cs
        echo 'assembly: Trait("Category", "System")' >tests/Synod.Api.Console.Tests/AssemblyInfo.cs
        echo 'need_test_tools() { echo installs; }' >eng/test/test-tools.sh; echo 'lint_all() { :; }' >eng/lint/lint.sh
        echo 'launch_as_root() { launcher=(env); }' >>eng/test/system-tests.sh; echo artifacts >.gitignore
        mkdir eng/platforms; echo '[ "$FAILS" != ssh ]' >eng/platforms/deploy.py; chmod +x eng/platforms/deploy.py
        git init -q; git add .; git -c user.name=a -c user.email=a@b -c commit.gpgsign=false commit -qm first
        """;

    [Theory]
    [InlineData("./test.sh", 0, "6 passed, 0 failed")]
    [InlineData("FAILS=Synod.Store.Tests ./test.sh", 1, "5 passed, 1 failed")]
    [InlineData("CRASHES=Synod.Simulation.Tests ./test.sh", 1, "5 passed, 1 failed")]
    [InlineData("FAILS=build ./test.sh", 1, "0 passed, 1 failed")]
    [InlineData("./test.sh --system", 0, "8 passed, 0 failed")]
    [InlineData("FAILS=Packages ./test.sh --system", 1, "7 passed, 1 failed")]
    [InlineData("FAILS=Root ./test.sh --system", 1, "7 passed, 1 failed")]
    [InlineData("FAILS=ssh ./test.sh --system", 1, "7 passed, 1 failed")]
    [InlineData("FAILS=format ./test.sh --system", 1, "7 passed, 1 failed")]
    [InlineData("FAILS=publish ./test.sh --system", 1, "3 passed, 1 failed")]
    [InlineData(".ci/run", 0, "14 passed, 0 failed")]
    [InlineData("FAILS=Synod.Store.Tests .ci/run", 1, "13 passed, 1 failed")]
    [InlineData("./test.sh store", 0, "1 passed, 0 failed")]
    [InlineData("./test.sh src/Synod.Store/ Some_test", 0, "1 passed, 0 failed")]
    [InlineData("./test.sh slow", 2, "  api.console endtoend engine other repository simulation store")]
    [InlineData("./test.sh --long explorer seeds", 0, "402 passed, 0 failed")]
    [InlineData("FAILS=explorer ./test.sh --long explorer", 1, "0 passed, 1 failed")]
    [InlineData("./test.sh --soak soon", 2,
        "--soak needs a number of minutes from 1 to 9999, for example: ./test.sh --soak 10")]
    public async Task The_last_line_counts_every_job(string command, int exitCode, string lastLine)
    {
        var (code, output) = await ScriptCopy.RunAsync($"{Projects}\n{command}");

        Assert.Equal((exitCode, lastLine), (code, output.Split('\n')[^1]));
    }

    [Theory]
    [InlineData("README.md", "Synod.Repository.Tests")]
    [InlineData("src/Synod.Other/New.cs", "Synod.Other.Tests Synod.Repository.Tests")]
    [InlineData("src/Core/Synod.Engine/A.cs", "Synod.Engine.Tests Synod.Repository.Tests Synod.Store.Tests simulation")]
    [InlineData("src/Synod.Store/New.cs", "Synod.Api.Tests Synod.Repository.Tests Synod.Store.Tests simulation")]
    [InlineData("tests/Synod.Simulation.Tests/New.cs", "Synod.Repository.Tests Synod.Simulation.Tests")]
    public async Task A_quick_run_follows_direct_references(string changed, string jobs)
    {
        var (code, output) = await ScriptCopy.RunAsync($$"""
            {{Projects}}
            project src Synod.Api ../Synod.Store; project tests Synod.Api.Tests ../../src/Synod.Api
            git add .; git -c user.name=a -c user.email=a@b -c commit.gpgsign=false commit -qm second
            touch {{changed}}; ./test.sh --quick | awk '$2 ~ /^Synod|^simulation/ { print $2 }' | LC_ALL=C sort | xargs
            """);

        Assert.Equal((0, jobs), (code, output));
    }

    [Theory]
    [InlineData("./test.sh", false)]
    [InlineData("./test.sh --quick", false)]
    [InlineData("./test.sh store", false)]
    [InlineData("./test.sh other", true)]
    [InlineData("./test.sh --system", true)]
    public async Task Only_runs_with_tests_of_the_system_install_packages(string command, bool installs)
    {
        var (_, output) = await ScriptCopy.RunAsync($"{Projects}\n{command}");

        Assert.Equal(installs, output.Split('\n').Contains("installs"));
    }

    [Fact]
    public async Task Each_long_part_has_its_function_and_each_function_is_listed()
    {
        var (_, listed) = await ScriptCopy.RunAsync("./test.sh --long --list | cut -d' ' -f1 | tr - _ | sort");
        var (_, defined) = await ScriptCopy.RunAsync(
            ". eng/test/long-tests.sh; compgen -A function long_ | cut -c6- | sort");

        Assert.Contains("explorer", listed, StringComparison.Ordinal);
        Assert.Equal(listed, defined);
    }
}
