using Synod.Contracts.Typed;

namespace Synod.Embedding.Tests;

/// <summary>The data directories of an application with a release of the package open with their whole state.</summary>
public sealed class StoredApplicationTests : IDisposable
{
    private const string Backup = "all.backup";
    private const int Commands = 100;
    private const long Total = Commands * (Commands + 1) / 2;

    /// <summary>So many values of a megabyte give a directory format 5.</summary>
    private const int LongValues = 20;

    private static readonly string s_longValue = new('x', 1_000_000);

    private readonly string _directory = Directory.CreateTempSubdirectory("synod-stored-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Theory]
    [Trait("Category", "Slow")]
    [InlineData(4)]
    [InlineData(5)]
    [InlineData(6)]
    [InlineData(7)]
    [InlineData(8)]
    public async Task Every_member_has_the_state_machine_and_the_keys_and_takes_commands(int format)
    {
        await UnpackAsync(format);
        await RunAsync(_directory, format, async nodes =>
        {
            foreach (var node in nodes)
            {
                Assert.Equal(Total, await node.StateMachine<Counter>("counter").ReadAsync(counter => counter.Total));
                Assert.Equal("hello", $"{(await node.Client.Keys.GetAsync("greeting"))?.Value}");
                if (format > 4)
                {
                    Assert.Equal(s_longValue, $"{(await node.Client.Keys.GetAsync("long/0"))?.Value}");
                    await StoredBills.AssertWholeAsync(node.StateMachine<StoredBills>("bills"));
                }
                if (format > 5)
                {
                    await StoredSeats.AssertWholeAsync(node.StateMachine<StoredSeats>("seats"));
                }
                if (format > 6)
                {
                    await StoredParcels.AssertWholeAsync(node.StateMachine<StoredParcels>("parcels"));
                }
                if (format > 7)
                {
                    await StoredAccounts.AssertWholeAsync(node.StateMachine<StoredAccounts>("accounts"));
                    await StoredJobs.AssertContinuesAsync(node);
                }
            }
            if (format > 4)
            {
                await StoredBills.AssertContinuesAsync(nodes[1].StateMachine<StoredBills>("bills"), format);
            }
            if (format > 5)
            {
                await StoredSeats.AssertContinuesAsync(nodes[2].StateMachine<StoredSeats>("seats"));
            }
            if (format > 6)
            {
                await StoredParcels.AssertContinuesAsync(nodes[0].StateMachine<StoredParcels>("parcels"));
            }
            if (format > 7)
            {
                await StoredAccounts.AssertIdsOutlastAnswersAsync(nodes[0].StateMachine<StoredAccounts>("accounts"));
            }
            (await nodes[0].StateMachine<Counter>("counter").ExecuteAsync(Counter.Add(1))).EnsureDone();
            Assert.Equal(Total + 1, await nodes[2].StateMachine<Counter>("counter").ReadAsync(counter => counter.Total));
        });
    }

    [Theory]
    [Trait("Category", "Slow")]
    [InlineData(7)]
    [InlineData(8)]
    public async Task The_backup_of_the_application_is_restored_with_its_typed_state(int format)
    {
        await UnpackAsync(format);
        var options = new SynodNodeOptions
        {
            DataDirectory = Path.Combine(_directory, "restored"),
            RequestTimeout = TimeSpan.FromMinutes(1),
            StartTimeout = TimeSpan.FromMinutes(2),
        };
        AddReleasedStates(options.AddStateMachine<Counter>("counter"), format);
        await using var backup = File.OpenRead(Path.Combine(_directory, Backup));

        await SynodNode.RestoreAsync(backup, options);

        await using var node = await SynodNode.StartAsync(options);
        await StoredSeats.AssertWholeAsync(node.StateMachine<StoredSeats>("seats"));
        await StoredParcels.AssertWholeAsync(node.StateMachine<StoredParcels>("parcels"));
        await StoredParcels.AssertContinuesAsync(node.StateMachine<StoredParcels>("parcels"));
        if (format > 7)
        {
            await StoredAccounts.AssertWholeAsync(node.StateMachine<StoredAccounts>("accounts"));
            await StoredJobs.AssertContinuesAsync(node);
        }
    }

    /// <summary><c>ContractRowTests</c> keep the marked value instead.</summary>
    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_row_with_an_uncertain_mark_opens_when_its_property_is_removed()
    {
        DirectoryArchive.Unpack(Release.PathOf("format-8-marks.tar.br"), _directory);

        await RunAsync(
            _directory, 5, nodes => StoredMarks.AssertWholeAsync(nodes[1].StateMachine<StoredMarks>("bills")),
            static (options, _) => options.AddStateMachine<StoredMarks>("bills"));

        var backup = Path.Combine(_directory, Backup);
        Assert.Equal(40, TestState.Open<StoredMarks>(backup, "bills").State.Bills.Count);
        var refusal = Assert.Throws<StateFormatException>(() => TestState.Open<StoredBills>(backup, "bills"));
        Assert.Contains("bills[bill 7] cannot be read", refusal.Message, StringComparison.Ordinal);
    }

    private static void AddReleasedStates(SynodNodeOptions options, int format)
    {
        if (format > 4)
        {
            options.AddStateMachine<StoredBills>("bills");
        }
        if (format > 5)
        {
            options.AddStateMachine<StoredSeats>("seats");
        }
        if (format > 6)
        {
            options.AddStateMachine<StoredParcels>("parcels");
        }
        if (format > 7)
        {
            options.AddStateMachine<StoredAccounts>("accounts");
        }
    }

    private static async Task RunAsync(
        string directory, int format, Func<SynodNode[], Task> use, Action<SynodNodeOptions, int>? addStates = null)
    {
        var nodes = await Task.WhenAll(Enumerable.Range(1, 3).Select(number =>
        {
            var options = new SynodNodeOptions
            {
                Name = $"n{number}",
                DataDirectory = Path.Combine(directory, $"n{number}"),
                RequestTimeout = TimeSpan.FromMinutes(1),
                StartTimeout = TimeSpan.FromMinutes(2),
            }.AddStateMachine<Counter>("counter");
            (addStates ?? AddReleasedStates)(options, format);
            for (var i = 0; i < options.StateMachines.Count; i++)
            {
                options.StateMachines[i] = options.StateMachines[i] with
                {
                    Snapshots = new() { EveryDecrees = 30, JournalPerSnapshotMin = 0 },
                };
            }
            // The addresses of the members are part of the cluster's identity.
            Enumerable.Range(1, 3).ToList().ForEach(member => options.Members[$"n{member}"] = $"http://127.181.9.{member}:2380");
            return SynodNode.StartAsync(options);
        }));
        try
        {
            await Task.WhenAll(nodes.Select(AwaitMoveAsync));
            await use(nodes);
        }
        finally
        {
            await Task.WhenAll(nodes.Select(node => node.DisposeAsync().AsTask()));
        }
    }

    /// <summary>A member is refused until each other one has started with the contract.</summary>
    private static async Task AwaitMoveAsync(SynodNode node)
    {
        foreach (var state in node.Options.StateMachineTypes.Keys.Select(name => node.States[name]))
        {
            await Waiting.UntilAsync(() => Task.FromResult(
                !state.IsTyped || state.Upkeep is { Checked.IsCompleted: true, Problem: null }));
        }
    }

    private async Task UnpackAsync(int format)
    {
        var archive = Release.PathOf($"format-{format}-application.tar.br");
        if (Release.IsRecording && !File.Exists(archive))
        {
            await RecordAsync(archive, format);
        }
        DirectoryArchive.Unpack(archive, _directory);
    }

    private async Task RecordAsync(string archive, int format)
    {
        var directory = Path.Combine(_directory, "recorded");
        await RunAsync(directory, format, async nodes =>
        {
            (await nodes[0].Client.Keys.PutAsync("greeting", "hello")).EnsureDone();
            for (var i = 1; i <= Commands; i++)
            {
                (await nodes[i % 3].StateMachine<Counter>("counter").ExecuteAsync(Counter.Add(i))).EnsureDone();
            }
            await StoredBills.WriteAsync(nodes[0].StateMachine<StoredBills>("bills"));
            await StoredSeats.WriteAsync(nodes[0].StateMachine<StoredSeats>("seats"));
            await StoredParcels.WriteAsync(nodes[0].StateMachine<StoredParcels>("parcels"));
            await StoredAccounts.WriteAsync(nodes[0].StateMachine<StoredAccounts>("accounts"));
            await StoredJobs.WriteAsync(nodes[0]);
            await using var backup = File.Create(Path.Combine(directory, Backup));
            await nodes[0].BackupAsync(backup);
            for (var i = 0; i < LongValues; i++)
            {
                (await nodes[0].Client.Keys.PutAsync($"long/{i}", s_longValue)).EnsureDone();
            }
            await Waiting.UntilAsync(() => Task.FromResult(File.ReadLines(Path.Combine(directory, "n1", "identity"))
                .First().EndsWith($" {format}", StringComparison.Ordinal)));
        });
        DirectoryArchive.Pack(directory, archive);
    }
}
