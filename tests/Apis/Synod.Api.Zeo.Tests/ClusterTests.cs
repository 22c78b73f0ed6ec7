using Microsoft.Extensions.Logging.Abstractions;
using Synod.Api.Zeo.Databases;
using Synod.Engine;
using Synod.Hosting;
using Synod.Node.Settings;
using Synod.Objects;

namespace Synod.Api.Zeo.Tests;

/// <summary>Three nodes in this process, with their databases on disk.</summary>
[Trait("Category", "Slow")]
public sealed class ClusterTests : IAsyncLifetime
{
    private const int RecordBytes = 20_000;

    private readonly string _directory = Directory.CreateTempSubdirectory("synod-zeo-").FullName;
    private readonly NodeHost[] _hosts = new NodeHost[3];
    private readonly ClusterMember[] _members =
        [.. Enumerable.Range(0, 3).Select(static node => new ClusterMember($"n{node}", ServerUnderTest.FreeUrl()))];

    private ulong _lastOid;

    public async ValueTask InitializeAsync()
    {
        await Task.WhenAll(StartAsync(0), StartAsync(1), StartAsync(2));
        await UntilAsync(() => _hosts.All(static host => host.Store.Status.Serving && Group(host).Status.Serving));
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_hosts.Select(static host => host.StopAsync()));
        Directory.Delete(_directory, recursive: true);
    }

    [Fact]
    public async Task The_database_is_copied_only_for_a_member_that_is_behind_the_journal()
    {
        await _hosts[2].StopAsync();
        WriteUntilTrimmed(0, 1);
        Assert.All(_hosts[..2], static host => Assert.InRange(Group(host).Snapshots!.Newest.Bytes, 1, RecordBytes));
        for (var received = 1; received >= 0; received--)
        {
            await StartAsync(2);
            await AssertCompleteAsync(2);
            Assert.Equal(received, Group(_hosts[2]).Snapshots!.Received);
            await _hosts[2].StopAsync();
        }
    }

    [Fact]
    public void Every_node_knows_a_commit_at_a_registration_and_at_a_ping_and_gives_other_numbers()
    {
        using var writer = new TestClient(SocketOf(0), "1");
        using var reader = new TestClient(SocketOf(1), "1");
        var numbers = new HashSet<string>();
        for (var round = 1; round <= 5; round++)
        {
            using var late = new TestClient(SocketOf(2), null);
            late.Write("M5"u8);
            var tid = writer.Commit(round);
            late.Call("register", "1", false);
            Assert.Equal("nil", reader.Ask("ping"));
            Assert.Equal([tid], reader.TakeReportedCommits());
            Assert.Equal($"#{tid}", late.Answer());
            Assert.All([writer, reader, late], client => Assert.True(numbers.Add(client.Ask("new_oids", 1))));
        }
    }

    [Fact]
    public async Task A_node_without_a_majority_closes_its_connections()
    {
        using var client = new TestClient(SocketOf(0), "1");
        client.Commit(1, (1, 0, "one"));
        await Task.WhenAll(_hosts[1].StopAsync(), _hosts[2].StopAsync());
        client.ReadToEnd();
    }

    [Theory]
    [InlineData("*")]
    [InlineData("*.sst")]
    public async Task A_member_that_lost_files_of_its_database_is_refilled(string pattern)
    {
        WriteUntilTrimmed(0, 1, 2);
        await _hosts[2].StopAsync();
        var group = Path.Combine(_directory, "n2", "groups", "objects-1");
        Array.ForEach(Directory.GetFiles(Path.Combine(group, "state"), pattern), File.Delete);
        await StartAsync(2);
        await AssertCompleteAsync(2);
    }

    [Fact]
    public async Task A_clock_in_the_future_does_not_move_the_numbers_of_transactions()
    {
        await _hosts[2].StopAsync();
        await StartAsync(2, new FutureClock());
        using var client = new TestClient(SocketOf(2), "1");
        var time = TransactionTime.TimeOf(client.Commit(1, (1, 0, "one")))!.Value;
        Assert.InRange(time, DateTime.UtcNow.AddHours(-1), DateTime.UtcNow.AddHours(1));
        client.Tell("tpc_begin", 2, null, null, null, TransactionTime.Of(DateTime.UtcNow.AddDays(30)), " ");
        Assert.Contains("in the future", client.Ask("vote", 2), StringComparison.Ordinal);
    }

    [Fact]
    public void No_message_of_a_client_becomes_a_command_that_is_too_long_for_the_log()
    {
        using var client = new TestClient(SocketOf(0), "1");
        var large = new byte[10 << 20];
        client.Tell("tpc_begin", 1, null, large, null, null, " ");
        Assert.Contains("description", client.Ask("vote", 1), StringComparison.Ordinal);
        client.Ask("tpc_abort", 1);
        client.Store(2);
        client.Tell("storeBlobChunk", large);
        client.Tell("storeBlobEnd", 1UL, 0UL, TestClient.Bytes("blob"), 2);
        Assert.Equal("[]", client.Ask("vote", 2));
    }

    private static StateMachineNode Group(NodeHost host) => host.Group("objects-1");

    private static async Task UntilAsync(Func<bool> condition)
    {
        using var patience = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        while (!condition())
        {
            await Task.Delay(20, patience.Token);
        }
    }

    private string SocketOf(int node) => Path.Combine(_directory, $"zeo{node}");

    private void WriteUntilTrimmed(params int[] nodes)
    {
        using var client = new TestClient(SocketOf(0), "1");
        while (nodes.Any(node => Group(_hosts[node]).Snapshots!.Taken < 4))
        {
            Assert.True(_lastOid < 2000, "no snapshots are taken");
            client.Commit(1, (++_lastOid, 0, new string('x', RecordBytes)));
        }
    }

    private async Task AssertCompleteAsync(int node)
    {
        var slot = Group(_hosts[0]).Status.AppliedUpTo;
        await UntilAsync(() => Group(_hosts[node]).Status is { Serving: true } status && status.AppliedUpTo >= slot);
        using var client = new TestClient(SocketOf(node), "1");
        var tid = client.Commit(1, (++_lastOid, 0, "x"));
        for (var oid = 1UL; oid <= _lastOid; oid++)
        {
            Assert.StartsWith("['x", client.Ask("loadBefore", oid, tid + 1), StringComparison.Ordinal);
        }
    }

    private async Task StartAsync(int node, TimeProvider? clock = null)
    {
        var (database, client) = (new ZeoDatabase("1", clock), ServerUnderTest.FreeUrl());
        var group = database.GroupOf(1) with { Snapshots = new() { FlushEveryBytes = 100_000, TailDecrees = 1 } };
        _hosts[node] = await NodeHost.StartAsync(
            new NodeHostOptions
            {
                Name = _members[node].Name,
                DataDirectory = Path.Combine(_directory, _members[node].Name),
                ListenClientUrls = [client],
                AdvertiseClientUrls = [client],
                ListenPeerUrl = _members[node].PeerUrl,
                InitialCluster = _members,
                Groups = [group],
                ConnectionApis =
                    [hosted => new ZeoApi(
                        hosted, [database], [$"unix://{SocketOf(node)}"], NullLoggerFactory.Instance)],
            },
            NullLoggerFactory.Instance);
    }

    private sealed class FutureClock : TimeProvider
    {
        public override DateTimeOffset GetUtcNow() => base.GetUtcNow().AddYears(10);
    }
}
