using System.Reflection;
using System.Text.RegularExpressions;

namespace Synod.Repository.Tests;

/// <summary>A program that was compiled against the release still compiles and runs.</summary>
public sealed partial class ReleasedApiTests
{
    public static TheoryData<string> Packages => [.. Release.IsRecording
        ? Repository.Files("src", ".csproj").Select(NameOf).Except(["Synod.Server", "Synod.Node"])
            .Append("Synod.Simulation").Where(package => Assembly.Load(package).ExportedTypes.Any())
        : Directory.GetFiles(Release.PathOf("api")).Select(NameOf)];

    [Theory]
    [MemberData(nameof(Packages))]
    public void Every_public_type_and_member_still_exists_and_requires_nothing_new(string package)
    {
        var assembly = Assembly.Load(package);
        var facts = assembly.GetExportedTypes().Concat(assembly.GetForwardedTypes())
            .SelectMany(PublicApi.FactsOf).ToList();
        Release.AssertKept($"api/{package}.txt", facts);
        Release.AssertNone(
            NewDuties(Release.Read($"api/{package}.txt"), facts),
            "Programs of the release do not provide these, so give them a default");
    }

    [Fact]
    public void A_new_abstract_member_of_a_released_type_is_found_and_one_of_a_new_type_is_not()
    {
        var facts = PublicApi.FactsOf(typeof(IDisposable)).ToList();
        Assert.Equal(["System.IDisposable: requires Void Dispose()"], NewDuties(["System.IDisposable: interface"], facts));
        Assert.Empty(NewDuties(["System.ICloneable: interface"], facts));
    }

    [Fact]
    public void Every_instrument_and_every_command_of_ZeroMQ_and_ZEO_still_exists() => Release.AssertKept(
        "source-names.txt",
        [
            .. Find("instrument", "src", Instrument()), .. Find("zeromq", "src/Apis/Synod.Api.ZeroMq", Command()),
            .. Find("zeo", "src/Apis/Synod.Api.Zeo", Command()),
        ]);

    /// <summary>A server has none of these routes, so <c>routes.txt</c> cannot list them.</summary>
    [Fact]
    public void Every_route_for_the_rows_of_an_application_still_exists() => Release.AssertKept(
        "row-routes.txt",
        RowRoute().Matches(Repository.Read("src/Packages/Synod.Embedding/RowAccess/RowApi.cs"))
            .Select(static route => route.Result("$1 /rows/$2")));

    private static string NameOf(string path) => Path.GetFileNameWithoutExtension(path);

    private static IEnumerable<string> NewDuties(string[] released, IEnumerable<string> facts)
    {
        var types = released.Select(fact => fact.Split(": ")[0]).ToHashSet(StringComparer.Ordinal);
        return facts.Except(released).Where(fact => fact.Split(": ", 2) is [var type, var text]
            && types.Contains(type) && text.StartsWith(PublicApi.Duty, StringComparison.Ordinal));
    }

    private static IEnumerable<string> Find(string kind, string directory, Regex pattern) =>
        Repository.Files(directory, ".cs").SelectMany(file => pattern.Matches(Repository.Read(file)))
            .Select(match => $"{kind} {match.Groups[1].Value}");

    [GeneratedRegex("\"(synod\\.[a-z_]+\\.[a-z._]+)\"")]
    private static partial Regex Instrument();

    [GeneratedRegex("(?:new|OneWay)\\(\\s*\"([a-zA-Z_]+)\",")]
    private static partial Regex Command();

    [GeneratedRegex("\\(\"([A-Z]+)\", \"([a-z]+)\"\\) =>")]
    private static partial Regex RowRoute();
}
