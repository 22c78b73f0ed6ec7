using System.Text.Json.Serialization;
using Synod.Contracts.Typed;

namespace Synod.Embedding.Tests;

/// <summary>
/// A state with the contract in a kept directory and backup. Two versions have written it, and a third one opens it.
/// </summary>
[Trait("Category", "Slow")]
public sealed partial class StoredContractTests : IDisposable
{
    /// <summary>With a snapshot after 30 decrees, some rows are in a snapshot, and some only in the journal.</summary>
    private const int RowsPerVersion = 20;

    private const string State = "guests";

    private readonly string _directory = Directory.CreateTempSubdirectory("synod-contract-").FullName;

    private string Backup => Path.Combine(_directory, "all.backup");

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Theory]
    [InlineData("n1")]
    [InlineData("restored")]
    public async Task The_kept_state_has_its_recorded_default_its_upgrade_and_its_index(string folder)
    {
        DirectoryArchive.Unpack(ArchivePath(), _directory);
        var options = OptionsOf<Hotel<ThirdGuest>>(folder);
        if (!Directory.Exists(options.DataDirectory))
        {
            await using var backup = File.OpenRead(Backup);
            await SynodNode.RestoreAsync(backup, options);
        }
        Assert.True(HasFormat8(folder));

        await using var node = await SynodNode.StartAsync(options);
        var hotel = node.StateMachine<Hotel<ThirdGuest>>(State);
        await hotel.RunAsync(static state => state.Guests["c"] = new("cy", new("Chur")));
        Assert.Equal(
            [
                .. Enumerable.Repeat(new ThirdGuest("ann", new("Bern"), 25), RowsPerVersion),
                new ThirdGuest("cy", new("Chur"), 40),
                .. Enumerable.Repeat(new ThirdGuest("bob", new("Genf"), 7), RowsPerVersion),
            ],
            await hotel.ReadAsync(static state => state.ByCity.Range(null, null).Values.ToList()));
    }

    private static string ArchivePath() => Release.PathOf("format-8-contract.tar.br");

    private bool HasFormat8(string folder) =>
        File.ReadLines(Path.Combine(_directory, folder, "identity")).FirstOrDefault()
            == "synod data directory, format 8";

    private SynodNodeOptions OptionsOf<T>(string folder)
        where T : ContractState, new()
    {
        var options = new SynodNodeOptions
        {
            Name = "n1",
            DataDirectory = Path.Combine(_directory, folder),
            RequestTimeout = TimeSpan.FromMinutes(1),
            StartTimeout = TimeSpan.FromMinutes(1),
        }.AddStateMachine<T>(State);
        options.StateMachines[0] = options.StateMachines[0] with
        {
            Snapshots = new() { EveryDecrees = 30, JournalPerSnapshotMin = 0 },
        };
        return options;
    }

    private sealed class Hotel<T>() : ContractState(HotelJson.Default)
        where T : notnull
    {
        public Table<T> Guests => Table<T>("guests", RowUpgrade.Rename("Name", "Login"));

        public TableIndex<T> ByCity => Guests.Index("Home.City");
    }

    private sealed record Home(string City) : OpenRecord;

    /// <summary>The first version had a Name and no Rate. The second had a Login, and 25 as the default.</summary>
    private sealed record ThirdGuest(string Login, Home Home, int Rate = 40) : OpenRecord;

    [JsonSerializable(typeof(Act))]
    [JsonSerializable(typeof(ThirdGuest))]
    private sealed partial class HotelJson : JsonSerializerContext;
}
