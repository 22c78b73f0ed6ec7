namespace Synod.Repository.Tests;

/// <summary>What a release publishes. The stand-ins for the tools print their arguments.</summary>
[Trait("Category", "System")]
public sealed class UploadScriptTests
{
    private const string Downloads = """
        for tool in docker dotnet gh; do printf '#!/bin/sh\necho %s "$@"\n' $tool >bin/$tool; chmod +x bin/$tool; done
        add() { (mkdir -p artifacts/release; cd artifacts/release; touch "$@"; sha256sum "$@" >>SHA256SUMS); }
        add Synod.0.5.0.nupkg Synod.0.5.0.snupkg synod-0.5.0-linux-x64.tar.gz synod_0.5.0_amd64.deb
        """;

    [Theory]
    [InlineData("packages feed", "dotnet nuget push artifacts/release/Synod.0.5.0.nupkg --source feed ")]
    [InlineData("image registry.invalid/team", "TaggedVersion=0.5.0 -t registry.invalid/team/synod:0.5.0 .")]
    [InlineData("archives", "synod_0.5.0_amd64.deb artifacts/release/SHA256SUMS\ngh release edit v0.5.0 --draft=false")]
    public async Task A_step_publishes_the_version_of_the_tag(string step, string call)
    {
        var (code, output) = await ScriptCopy.RunAsync($"{Downloads}\neng/release/upload.sh v0.5.0 {step}");

        Assert.Contains(call, output, StringComparison.Ordinal);
        Assert.Equal(0, code);
    }

    [Theory]
    [InlineData("add Synod.Paxos.0.5.0.1234.nupkg", "v0.5.0", "does not have the version 0.5.0")]
    [InlineData("", "v0.6.0", "does not have the version 0.6.0")]
    [InlineData("", "0.5.0", "looks like v0.5.0")]
    [InlineData("echo >artifacts/release/Synod.0.5.0.nupkg", "v0.5.0", "missing or damaged")]
    [InlineData("rm -r artifacts", "v0.5.0", "has no downloads")]
    public async Task Nothing_is_published_unless_every_file_belongs_to_the_tag(string fault, string tag, string error)
    {
        var (code, output) = await ScriptCopy.RunAsync($"{Downloads}\n{fault}\neng/release/upload.sh {tag} packages");

        Assert.Contains(error, output, StringComparison.Ordinal);
        Assert.DoesNotContain("nuget push", output, StringComparison.Ordinal);
        Assert.Equal(1, code);
    }
}
