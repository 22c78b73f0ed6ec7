using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging.Abstractions;
using Synod.Contracts;
using Synod.Engine;
using Synod.Engine.Membership;
using Synod.Engine.Requests;
using Synod.KeyValue;
using Synod.Node.Settings;
using Synod.Node.Stores.Groups;
using Synod.Paxos;
using Synod.Transport.Tls;

namespace Synod.Hosting.Tests;

/// <summary>Nodes inside the process of an application.</summary>
public sealed class NodeHostTests : IDisposable
{
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(60);

    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("synod-host-");

    public void Dispose() => _directory.Delete(recursive: true);

    [Fact]
    public async Task Two_nodes_run_in_one_process_and_each_leads_its_own_cluster()
    {
        await using var first = await NodeHost.StartAsync(Options("first"), NullLoggerFactory.Instance);
        await using var second = await NodeHost.StartAsync(Options("second"), NullLoggerFactory.Instance);
        await LeaderAsync(first);
        await LeaderAsync(second);
        Assert.False(first.Faulted.IsCompleted || second.Faulted.IsCompleted);
    }

    [Fact]
    public async Task A_member_that_no_client_has_added_gets_an_audit_line()
    {
        using var log = new AuditTrailTests.Lines();
        var options = Options("node");
        await using var node = await NodeHost.StartAsync(options, log);
        var peer = (await AddAsync(node, options, "added")).ListenPeerUrl;
        await node.StopAsync();
        Assert.Matches(
            $" api=node action=MemberAdded object=member:[0-9a-f]+,url:{peer},role:learner result=done$",
            Assert.Single(log.All, static line => line.StartsWith("audit ", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task A_stopped_node_leaves_its_directory_and_ports_to_the_next_one()
    {
        var options = Options("node");
        var node = await NodeHost.StartAsync(options, NullLoggerFactory.Instance);
        await LeaderAsync(node);
        await node.StopAsync();
        await using var next = await NodeHost.StartAsync(options, NullLoggerFactory.Instance);
        await LeaderAsync(next);
    }

    [Fact]
    public async Task Threads_that_stop_a_node_at_the_same_time_share_one_stop()
    {
        const int Threads = 8;
        var node = await NodeHost.StartAsync(Options("node"), NullLoggerFactory.Instance);
        using var start = new Barrier(Threads);
        var stops = await Task.WhenAll(Enumerable.Range(0, Threads).Select(_ => Task.Factory.StartNew(
            Stop, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default)));
        await Assert.Single(stops.Distinct()).WaitAsync(Deadline);

        Task Stop()
        {
            start.SignalAndWait();
            return node.StopAsync();
        }
    }

    [Fact]
    public async Task A_port_in_use_is_one_line_and_leaves_the_directory_free()
    {
        var options = Options("node");
        using (var taken = new TcpListener(IPAddress.Loopback, options.ListenPeerUrl.Port))
        {
            taken.Start();
            var error = await Assert.ThrowsAsync<NodeStartException>(
                () => NodeHost.StartAsync(options, NullLoggerFactory.Instance));
            Assert.StartsWith(
                $"cannot listen for peers on {options.ListenPeerUrl}: the address is in use", error.Message,
                StringComparison.Ordinal);
            Assert.DoesNotContain('\n', error.Message);
        }
        await using var node = await NodeHost.StartAsync(options, NullLoggerFactory.Instance);
    }

    [Fact]
    public async Task A_group_can_be_added_to_a_cluster_that_exists()
    {
        var options = Options("node");
        await using (var node = await NodeHost.StartAsync(options, NullLoggerFactory.Instance))
        {
            await LeaderAsync(node);
        }
        var restarted = options with { ExpectsExistingCluster = true, Groups = [Group("added", 1)] };
        await using var next = await NodeHost.StartAsync(restarted, NullLoggerFactory.Instance);
        Assert.Equal(1u, next.Group("added").State.Group);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_metric_counts_the_groups_that_a_fault_has_stopped()
    {
        var broken = Group("broken", 2) with { CreateService = static () => new BrokenService(new IOException()) };
        var options = Options("node") with { Groups = [Group("sound", 1), broken] };
        await using var node = await NodeHost.StartAsync(options, NullLoggerFactory.Instance);
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        using var deadline = new CancellationTokenSource(Deadline);
        var page = $"{options.ListenClientUrls[0]}/metrics";
        while (!(await http.GetStringAsync(page, deadline.Token)).Contains("\nsynod_groups_stopped 1\n"))
        {
            await Task.Delay(10, deadline.Token); // The group fails on a thread of its own.
        }
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_snapshot_stays_valid_if_the_state_machine_has_no_space_for_it()
    {
        var group = Group("kept", 1) with { Snapshots = new() { EveryDecrees = 1, JournalPerSnapshotMin = 0 } };
        var options = Options("node") with { Groups = [group] };
        await using (var node = await NodeHost.StartAsync(options, NullLoggerFactory.Instance))
        {
            await UntilAsync(() => node.Group("kept").Snapshots!.Newest.Slot != Slot.Zero);
        }
        var full = options with { Groups = [group with { Create = static _ => new StateWithoutSpace() }] };

        await using (var node = await NodeHost.StartAsync(full, NullLoggerFactory.Instance))
        {
            Assert.IsType<StateStorageException>(node.Group("kept").FaultCause);
        }

        await using var next = await NodeHost.StartAsync(options, NullLoggerFactory.Instance);
        Assert.NotEqual(Slot.Zero, next.Group("kept").Snapshots!.Newest.Slot);
    }

    [Theory]
    [InlineData("a", 0u, "b", 1u)]
    [InlineData("a", 1u, "b", 1u)]
    [InlineData("a", 1u, "a", 2u)]
    [InlineData("a", 1u, "../b", 2u)]
    [InlineData("a", 1u, "b", 64u)]
    public async Task Groups_that_cannot_exist_side_by_side_are_one_line(
        string first, uint number, string second, uint other)
    {
        var options = Options("node") with { Groups = [Group(first, number), Group(second, other)] };
        var error = await Assert.ThrowsAsync<NodeStartException>(
            () => NodeHost.StartAsync(options, NullLoggerFactory.Instance));
        Assert.DoesNotContain('\n', error.Message);
    }

    [Fact]
    public async Task A_program_without_the_transport_refuses_a_peer_URL_of_ZeroMQ()
    {
        Assert.True(NodeUrl.TryParsePeer($"zmq+tcp://127.0.0.1:{TestPorts.Take()}", out var url, out _));
        var options = Options("node") with { ListenPeerUrl = url, InitialCluster = [new ClusterMember("node", url)] };
        var error = await Assert.ThrowsAsync<NodeStartException>(
            () => NodeHost.StartAsync(options, NullLoggerFactory.Instance));
        Assert.StartsWith("only synod serve has links over ZeroMQ", error.Message, StringComparison.Ordinal);
    }

    /// <summary>Otherwise the group would skip commands of its new log, because the old state has later ones.</summary>
    [Fact]
    public async Task State_on_disk_whose_journal_is_missing_is_refused()
    {
        var options = Options("node") with
        {
            Groups = [Group("group", 1) with { Create = static _ => new StoredState() }],
        };
        var error = await Assert.ThrowsAsync<NodeStartException>(
            () => NodeHost.StartAsync(options, NullLoggerFactory.Instance));
        Assert.Contains(
            "up to slot 5, but the journal of the group is missing", error.Message, StringComparison.Ordinal);
    }

    /// <summary>Otherwise a stranger at that address could answer with any member list.</summary>
    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_member_of_a_cluster_with_TLS_does_not_ask_a_former_address_without_it()
    {
        var authority = new CertificateAuthority(Path.Combine(_directory.FullName, "certs"));
        authority.Create(DateTimeOffset.UtcNow, TimeSpan.FromDays(1));
        authority.Issue("member", ["127.0.0.1"], DateTimeOffset.UtcNow, TimeSpan.FromDays(1));
        var url = FreeUrl() with { IsTls = true };
        var first = Options("n1") with
        {
            ListenPeerUrl = url,
            InitialCluster = [new ClusterMember("n1", url)],
            PeerTls = authority.SettingsOf("member"),
        };
        await using (var founder = await NodeHost.StartAsync(first, NullLoggerFactory.Instance))
        {
            await using var added =
                await NodeHost.StartAsync(await AddAsync(founder, first, "n2"), NullLoggerFactory.Instance);
            await UntilAsync(() => founder.Store.Membership.ReadyVoters.Count() == 2);
        }
        using TcpListener plain = new(IPAddress.Loopback, 0), secured = new(IPAddress.Loopback, 0);
        first = first with
        {
            InitialCluster = [.. first.InitialCluster, Former("n2", plain, false), Former("n3", secured, true)],
        };

        await using var leaderless = await NodeHost.StartAsync(first, NullLoggerFactory.Instance);

        // The second round of inquiries begins after the first has ended.
        (await secured.AcceptSocketAsync().WaitAsync(Deadline)).Dispose();
        (await secured.AcceptSocketAsync().WaitAsync(Deadline)).Dispose();
        Assert.False(plain.Pending());

        static ClusterMember Former(string name, TcpListener listener, bool isTls)
        {
            listener.Start();
            return new(name, new NodeUrl("127.0.0.1", ((IPEndPoint)listener.LocalEndpoint).Port) { IsTls = isTls });
        }
    }

    private static GroupOptions Group(string name, uint number) =>
        new() { Name = name, Number = number, Create = static _ => new OrderedStore() };

    private static Task LeaderAsync(NodeHost node) => UntilAsync(() => node.HasLeader);

    private static async Task UntilAsync(Func<bool> condition)
    {
        using var deadline = new CancellationTokenSource(Deadline);
        while (!condition())
        {
            await Task.Delay(10, deadline.Token);
        }
    }

    private async Task<NodeHostOptions> AddAsync(NodeHost founder, NodeHostOptions first, string name)
    {
        var url = FreeUrl() with { IsTls = first.ListenPeerUrl.IsTls };
        var added = Options(name) with
        {
            ExpectsExistingCluster = true,
            ListenPeerUrl = url,
            PeerTls = first.PeerTls,
        };
        using var deadline = new CancellationTokenSource(Deadline);
        await LeaderAsync(founder);
        // The founder refuses changes until it has announced its version.
        while (founder.Store.Membership.List!.Members.Count == 1)
        {
            var change = new Addition(url);
            founder.Store.Submit(change);
            await change.Problem.Task.WaitAsync(deadline.Token);
        }
        return added with { InitialCluster = [.. first.InitialCluster, new ClusterMember(name, url)] };
    }

    private NodeHostOptions Options(string name)
    {
        var (client, peer) = (FreeUrl(), FreeUrl());
        return new NodeHostOptions
        {
            Name = name,
            DataDirectory = Path.Combine(_directory.FullName, name),
            ListenClientUrls = [client],
            AdvertiseClientUrls = [client],
            ListenPeerUrl = peer,
            InitialCluster = [new ClusterMember(name, peer)],
        };
    }

    private static NodeUrl FreeUrl() => new("127.0.0.1", TestPorts.Take());

    private sealed class Addition(NodeUrl peer) : MemberChangeRequest(new AddMember(peer.ToString(), false))
    {
        public TaskCompletionSource<Enum?> Problem { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public override void Done(MemberList list) => Problem.SetResult(null);

        public override void Refused(MemberRefusal refusal) => Problem.SetResult(refusal);

        public override void Fail(Failure failure) => Problem.SetResult(failure);
    }

    private sealed class BrokenService(Exception fault) : StateMachineService
    {
        public override Instant Turn(Instant now, bool isIdle) => throw fault;
    }

    private sealed class StateWithoutSpace : IStateMachine, ISnapshotBuilder
    {
        public Slot DurableUpTo => Slot.Zero;

        public ulong EffectSum => 0;

        public byte FormatVersion => 1;

        public long Taken => 0;

        public Outcome? Apply(Slot slot, ReadOnlySpan<byte> command, bool wantOutcome) => null;

        public ISnapshotCursor OpenSnapshot() => throw new NotSupportedException();

        public ISnapshotBuilder BuildFromSnapshot(byte formatVersion) => this;

        public string? Take(ReadOnlyMemory<byte> slice) => throw new StateStorageException("no space", true);

        public IStateMachine? Finish() => null;
    }

    /// <summary>A state machine that finds the effects of five slots on its disk.</summary>
    private sealed class StoredState : IStateMachine
    {
        private readonly IStateMachine _store = new OrderedStore();

        public Slot DurableUpTo => new(5);

        public ulong EffectSum => _store.EffectSum;

        public byte FormatVersion => _store.FormatVersion;

        public Outcome? Apply(Slot slot, ReadOnlySpan<byte> command, bool wantOutcome) =>
            _store.Apply(slot, command, wantOutcome);

        public ISnapshotCursor OpenSnapshot() => _store.OpenSnapshot();

        public ISnapshotBuilder? BuildFromSnapshot(byte formatVersion) => _store.BuildFromSnapshot(formatVersion);
    }
}
