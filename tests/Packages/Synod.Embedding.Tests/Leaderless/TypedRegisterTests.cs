using System.Text.Json;
using System.Text.Json.Serialization;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Synod.Client;

namespace Synod.Embedding.Tests.Leaderless;

[Trait("Category", "Slow")]
public sealed partial class TypedRegisterTests(RegisterCluster shared) : IClassFixture<RegisterCluster>
{
    private const string Newer = """{"Count":1,"Owner":"ann"}""";

    private readonly IRegisters _registers = shared.Cluster.Nodes[0].Registers;

    [Fact]
    public async Task An_update_that_would_lose_a_property_is_refused()
    {
        (await _registers.PutAsync("list", $"[{Newer}]")).EnsureDone();

        var error = await Assert.ThrowsAsync<JsonException>(
            () => _registers.UpdateAsync("list", list => [.. list!, new Plain(2)], Json.Default.PlainArray));

        Assert.StartsWith("The register list was not updated, because it would lose $[0].Owner.", error.Message);
        Assert.Equal([new Plain(1)], (await _registers.GetAsync("list", Json.Default.PlainArray))!.Value);
    }

    [Fact]
    public async Task A_compare_and_set_that_would_lose_a_property_is_refused()
    {
        await _registers.PutAsync("cas", $"[{Newer}]");
        var read = (await _registers.GetAsync("cas", Json.Default.PlainArray))!;

        var error = await Assert.ThrowsAsync<JsonException>(
            () => _registers.CompareAndSetAsync("cas", read.Version, [new Plain(2)], Json.Default.PlainArray));

        Assert.Contains("would lose $[0].Owner.", error.Message);
        Assert.Equal(new Versioned<StoredValue>($"[{Newer}]", read.Version), await _registers.GetAsync("cas"));
    }

    [Fact]
    public async Task A_compare_and_set_keeps_extension_data_and_reports_another_version()
    {
        var first = (await _registers.PutAsync("kept", Newer)).Revision;
        var row = (await _registers.GetAsync("kept", Json.Default.Keeping))!.Value with { Count = 2 };

        var done = Assert.IsType<Done>(await _registers.CompareAndSetAsync("kept", first, row, Json.Default.Keeping));
        var late = await _registers.CompareAndSetAsync("kept", first, new Plain(3), Json.Default.Plain);
        var missing = await _registers.CompareAndSetAsync("missing", first, new Plain(3), Json.Default.Plain);

        var current = new KeyEntry("kept", """{"Count":2,"Owner":"ann"}""") { Revision = done.Revision };
        Assert.Equal([current], Assert.IsType<NotDone>(late).Current);
        Assert.Empty(Assert.IsType<NotDone>(missing).Current);
    }

    [Fact]
    public async Task A_type_can_keep_or_drop_unknown_properties()
    {
        (await _registers.PutAsync("row", Newer)).EnsureDone();

        await _registers.UpdateAsync("row", row => row! with { Count = 2 }, Json.Default.Keeping);
        Assert.Equal("""{"Count":2,"Owner":"ann"}""", $"{(await _registers.GetAsync("row"))!.Value}");

        await _registers.UpdateAsync("row", row => row! with { Count = 3 }, Json.Default.Dropping);
        Assert.Equal("""{"Count":3}""", $"{(await _registers.GetAsync("row"))!.Value}");
    }

    [Fact]
    public async Task A_calculated_property_is_not_unknown()
    {
        (await _registers.PutAsync("calculated", new Plain(1), Json.Default.Plain)).EnsureDone();

        Assert.Equal(4, (await _registers.UpdateAsync("calculated", row => new(row!.Twice), Json.Default.Plain)).Twice);
    }

    [Fact]
    public async Task The_error_for_another_type_names_the_key()
    {
        (await _registers.PutAsync("text", "ann")).EnsureDone();

        var error = await Assert.ThrowsAsync<JsonException>(() => _registers.GetAsync("text", Json.Default.Plain));

        Assert.StartsWith("The register text holds no Plain", error.Message);
    }

    [Fact]
    public void The_error_for_a_missing_service_names_the_call()
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.UseSynodTestCluster().AddSynodMember();
        using var application = builder.Build();

        var error = Assert.Throws<InvalidOperationException>(application.Services.GetRequiredService<IRegisters>);

        Assert.Contains("AddRegisters()", error.Message);
    }

    internal sealed record Plain(int Count)
    {
        public int Twice => 2 * Count;
    }

    internal sealed record Keeping(int Count)
    {
        [JsonExtensionData]
        public Dictionary<string, JsonElement>? Others { get; set; }
    }

    [JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Skip)]
    internal sealed record Dropping(int Count);

    [JsonSerializable(typeof(Plain[]))]
    [JsonSerializable(typeof(Keeping))]
    [JsonSerializable(typeof(Dropping))]
    internal sealed partial class Json : JsonSerializerContext;
}
