using System.CommandLine;
using System.Globalization;
using System.Runtime.InteropServices;
using System.Text.RegularExpressions;
using Synod.Benchmark.Reports;
using Synod.Benchmark.Rows;
using Synod.Benchmark.Running;
using Synod.Benchmark.Servers;

CultureInfo.DefaultThreadCurrentCulture = CultureInfo.InvariantCulture;
if (args is [Application.Argument, var node, var firstPort])
{
    Application.Serve(
        int.Parse(node, CultureInfo.InvariantCulture), int.Parse(firstPort, CultureInfo.InvariantCulture));
    return 0;
}

Argument<string[]> patterns = new("rows")
{
    Description = "Regular expressions. A row runs if one of them is found in its name. Without any, all rows run.",
};
Option<FileInfo> synod = new("--synod")
{
    Description = "The executable to measure.",
    DefaultValueFactory = static _ => new FileInfo("artifacts/synod/synod"),
};
Option<FileInfo> before = new("--before") { Description = "Another build of Synod, which replaces the peers." };
Option<bool> alone = new("--alone") { Description = "Start no peers." };
Option<bool> list = new("--list") { Description = "Print the names of the rows, and run none." };
Option<int> rounds = new("--rounds") { Description = "Of each row and system.", DefaultValueFactory = static _ => 3 };
Option<double> seconds = new("--seconds") { Description = "Of a round.", DefaultValueFactory = static _ => 0.3 };
Option<DirectoryInfo> data = new("--data")
{
    Description = "A folder on a real disk for the temporary data.",
    DefaultValueFactory = static _ => new DirectoryInfo(Path.GetTempPath()),
};
Option<FileInfo> chart = new("--chart") { Description = "Also draw the ratios into this SVG file." };
RootCommand command = new("Times every feature of Synod beside its peer, and prints the worst row first.")
{
    patterns, synod, before, alone, list, rounds, seconds, data, chart,
};
command.SetAction(parsed =>
{
    try
    {
        return Run(parsed);
    }
    catch (Exception problem) when (problem is BenchmarkException or RegexParseException or IOException)
    {
        Console.Error.WriteLine($"Synod.Benchmark: {problem.Message}");
        return 2;
    }
});
return command.Parse(args).Invoke(new() { ProcessTerminationTimeout = null });

int Run(ParseResult parsed)
{
    var suites = Suites.Select(new Regex(string.Join('|', parsed.GetValue(patterns) ?? [])));
    if (parsed.GetValue(list))
    {
        suites.SelectMany(static suite => suite.Rows.Select(suite.NameOf)).ToList().ForEach(Console.WriteLine);
        return 0;
    }
    var plan = new Plan(
        Executable(parsed.GetValue(synod))!, Executable(parsed.GetValue(before)), parsed.GetValue(alone),
        parsed.GetValue(rounds), parsed.GetValue(seconds));
    if (plan.Rounds < 1 || plan.Seconds <= 0)
    {
        throw new BenchmarkException("--rounds and --seconds must be above 0");
    }
    PrivateNetwork.Enter(args);
    using var site = new Site(parsed.GetRequiredValue(data));
    using var interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, _ => site.Dispose());
    using var termination = PosixSignalRegistration.Create(PosixSignal.SIGTERM, _ => site.Dispose());
    var results = new Comparison(plan, site).Run(suites);
    ResultTable.Write(results, Console.Out);
    if (parsed.GetValue(chart) is { } file)
    {
        File.WriteAllText(file.FullName, RatioChart.Draw(results));
    }
    return results.Exists(static result => result.Failures.Count > 0) ? 1 : 0;
}

static string? Executable(FileInfo? file) => file is { Exists: false }
    ? throw new BenchmarkException($"{file} does not exist; eng/publish.sh builds artifacts/synod/synod")
    : file?.FullName;
