using System.Globalization;
using Microsoft.Extensions.Logging;
using Synod.Client;
using Synod.Paxos;
using Synod.Storage.Memory;
using Synod.Transport.Memory;

namespace Synod;

/// <summary>
/// A whole cluster in the memory of a test, without sockets and files. The nodes run the same code as in production,
/// and can be stopped and started again.
/// </summary>
public sealed class SynodTestCluster : IAsyncDisposable
{
    private static readonly TimeSpan Heartbeat = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan PollEvery = TimeSpan.FromMilliseconds(5);

    /// <summary>No member can be missing here, so a start is only slow if the machine is busy.</summary>
    private static readonly TimeSpan StartTimeout = TimeSpan.FromMinutes(5);

    private readonly Func<int, SynodNode> _create;
    private readonly SynodNode[] _nodes;

    /// <summary>For state machines that keep files of their own. Without state machines it is never created.</summary>
    private readonly string _directory;

    private SynodTestCluster(int members, string directory, SynodTestClock clock, Func<int, SynodNode> create)
    {
        _directory = directory;
        _create = create;
        Clock = clock;
        _nodes = [.. Enumerable.Range(0, members).Select(create)];
        Client = new SynodClient(new SynodClientOptions
        {
            Endpoints = string.Join(',', Enumerable.Range(0, members).Select(static index => $"http://node{index}")),
            RequestTimeout = _nodes[0].Options.RequestTimeout,
            TimeToLive = _nodes[0].Options.TimeToLive,
            Clock = clock,
            Connections = new InProcessConnections(
                host => _nodes[int.Parse(host["node".Length..], CultureInfo.InvariantCulture)]),
        });
    }

    /// <summary>The nodes. A stopped node stays in the list.</summary>
    public IReadOnlyList<SynodNode> Nodes => _nodes;

    /// <summary>A client of all nodes. If one stops, it continues with another one.</summary>
    public SynodClient Client { get; }

    /// <summary>The time of the scheduled jobs that use a client of this cluster.</summary>
    public SynodTestClock Clock { get; }

    /// <summary>Starts a cluster and waits until it serves requests.</summary>
    /// <param name="members">The number of nodes.</param>
    /// <param name="configure">Changes the options of each node, for example to add state machines.</param>
    /// <param name="loggers">Where the nodes log; null for nowhere.</param>
    /// <param name="cancellationToken">Ends the start.</param>
    public static async Task<SynodTestCluster> StartAsync(
        int members = 3, Action<SynodNodeOptions>? configure = null, ILoggerFactory? loggers = null,
        CancellationToken cancellationToken = default)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(members, 1);
        var (network, files) = (new MemoryNetwork(), new MemoryMedium());
        var directory = Path.Combine(Path.GetTempPath(), $"synod-test-{Guid.NewGuid():N}");
        var clock = new SynodTestClock();
        var cluster = new SynodTestCluster(members, directory, clock, index =>
        {
            var options = new SynodNodeOptions
            {
                Name = NameOf(index),
                DataDirectory = Path.Combine(directory, NameOf(index)),
                Network = network,
                Files = files,
                HeartbeatInterval = Heartbeat,
                StartTimeout = StartTimeout,
                ScheduleClock = clock,
            };
            for (var member = 0; member < members; member++)
            {
                options.Members.Add(NameOf(member), $"http://127.0.0.1:{member + 1}"); // Nothing listens there.
            }
            configure?.Invoke(options);
            return new SynodNode(options, loggers);
        });
        try
        {
            await Task.WhenAll(cluster._nodes.Select(node => node.OpenAsync(cancellationToken))).ConfigureAwait(false);
            await Task.WhenAll(cluster._nodes.Select(node => node.WaitUntilServingAsync(cancellationToken)))
                .ConfigureAwait(false);
            await cluster.WaitUntilFormedAsync(cancellationToken).ConfigureAwait(false);
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>Stops a node. The others go on if they are a majority.</summary>
    public Task StopAsync(int index) => _nodes[index].DisposeAsync().AsTask();

    /// <summary>
    /// Starts a node again, with its data. If a majority runs then, it waits until the node serves requests.
    /// </summary>
    public async Task RestartAsync(int index, CancellationToken cancellationToken = default)
    {
        await StopAsync(index).ConfigureAwait(false);
        _nodes[index] = _create(index);
        await _nodes[index].OpenAsync(cancellationToken).ConfigureAwait(false);
        if (_nodes.Count(static node => node.Host is not null) > _nodes.Length / 2)
        {
            await _nodes[index].WaitUntilServingAsync(cancellationToken).ConfigureAwait(false);
        }
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        // While the cluster still has a quorum, so that every client can give up its locks.
        await Task.WhenAll(_nodes.Select(static node => node.CloseRegistersAsync())).ConfigureAwait(false);
        await Client.DisposeAsync().ConfigureAwait(false);
        await Task.WhenAll(_nodes.Select(static node => node.Client.DisposeAsync().AsTask())).ConfigureAwait(false);
        await Task.WhenAll(_nodes.Select(static node => node.DisposeAsync().AsTask())).ConfigureAwait(false);
        if (Directory.Exists(_directory))
        {
            Directory.Delete(_directory, recursive: true);
        }
    }

    private static string NameOf(int index) => $"n{index + 1}";

    private static bool IsForming(SynodNode node, string[] machines) => node.Host is { Faulted.IsCompleted: false } host
        && (!host.HasLeader || (host.Store.Membership.Gate is { IsOpen: false } gate && !gate.IsHeld())
            || Array.Exists(machines, name => host.Group(name) is { Fault: null } group
                && group.Status.Leader == NodeId.None));

    /// <summary>
    /// Waits until all nodes know the leaders of all logs at one moment, and have the newest data format. Otherwise the
    /// rest of the start would count toward the timeout of the first request.
    /// </summary>
    private async Task WaitUntilFormedAsync(CancellationToken cancellationToken)
    {
        // A state machine that some nodes lack may never get a leader.
        string[] machines =
        [
            .. from machine in _nodes.SelectMany(static node => node.Options.StateMachines)
               where !machine.IsRemoved
               group machine by (machine.Number, machine.Name) into same
               where same.Count() == _nodes.Length
               select same.Key.Name,
        ];
        using var timeout = new CancellationTokenSource(_nodes[0].Options.StartTimeout);
        while (!timeout.IsCancellationRequested && Array.Exists(_nodes, node => IsForming(node, machines)))
        {
            await Task.Delay(PollEvery, cancellationToken).ConfigureAwait(false);
        }
    }
}
