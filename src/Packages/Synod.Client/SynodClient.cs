using Synod.Client.Coordination;
using Synod.Client.Etcd;
using Synod.Client.Keys;
using Synod.Client.Leases;
using Synod.Client.Scheduling;

namespace Synod.Client;

/// <summary>
/// A client of a cluster of Synod or etcd: keys, leases, locks, elections, barriers and groups. One client serves a
/// whole process, from any thread. It connects with its first request.
/// </summary>
public sealed class SynodClient : IAsyncDisposable, IDisposable
{
    private readonly EtcdClient _etcd;
    private readonly LeaseStore _leases;
    private readonly Lazy<Task> _disposed;

    /// <summary>Creates a client with the default settings.</summary>
    /// <param name="endpoints">The servers; see <see cref="SynodClientOptions.Endpoints"/>.</param>
    /// <exception cref="FormatException">An endpoint is malformed.</exception>
    public SynodClient(string endpoints)
        : this(new SynodClientOptions { Endpoints = endpoints })
    {
    }

    /// <summary>Creates a client.</summary>
    /// <exception cref="FormatException">An endpoint is malformed.</exception>
    /// <exception cref="ArgumentException">A time is out of range, or a file for TLS is unusable.</exception>
    public SynodClient(SynodClientOptions options)
    {
        ArgumentNullException.ThrowIfNull(options);
        if (SynodClientOptions.ProblemOf(options.RequestTimeout, options.TimeToLive) is { } problem)
        {
            throw new ArgumentException(problem, nameof(options));
        }
        _etcd = new EtcdClient(
            EtcdEndpoints.Parse(options.Endpoints), options.RequestTimeout, options.Connections,
            new ClientCredentials(options))
        {
            RequiresLeader = true,
        };
        if (options.Connections is null && _etcd.Endpoints.Count() > 1)
        {
            _etcd.StayInOneCluster();
        }
        var requests = Requests = new Requests(_etcd, options);
        _disposed = new Lazy<Task>(CloseAsync);
        _leases = new LeaseStore(requests);
        var places = new Places(requests, new SharedLeases(_leases, options.TimeToLive));
        var keys = new KeyStore(requests);
        Queue = new OwnershipQueue(requests, keys, places);
        Keys = keys;
        Leases = _leases;
        Locks = new LockStore(Queue);
        Elections = new ElectionStore(keys, Queue);
        Barriers = new BarrierStore(requests, keys, places);
        Groups = new GroupStore(keys, places);
        Clock = options.Clock ?? new ClusterClock(_etcd);
    }

    /// <summary>Reads, changes and watches keys.</summary>
    public IKeys Keys { get; }

    /// <summary>Keys that disappear when their holder dies.</summary>
    public ILeases Leases { get; }

    /// <summary>Locks between processes.</summary>
    public ILocks Locks { get; }

    /// <summary>Elects one of several processes.</summary>
    public IElections Elections { get; }

    /// <summary>Lets processes wait for each other.</summary>
    public IBarriers Barriers { get; }

    /// <summary>Shows which processes are alive.</summary>
    public IGroups Groups { get; }

    /// <summary>Sends requests that the parts do not offer.</summary>
    internal Requests Requests { get; }

    /// <summary>The queues behind locks and elections.</summary>
    internal OwnershipQueue Queue { get; }

    internal IScheduleClock Clock { get; }

    /// <summary>
    /// Gives up all leases, locks, elections and memberships of this client, and closes its connections. A change that
    /// was sent fails with an unknown outcome. Other calls throw <see cref="ObjectDisposedException"/>.
    /// </summary>
    public ValueTask DisposeAsync() => new(_disposed.Value);

    /// <inheritdoc cref="DisposeAsync"/>
    public void Dispose() => _disposed.Value.GetAwaiter().GetResult();

    private async Task CloseAsync()
    {
        await _leases.DisposeAsync().ConfigureAwait(false);
        Requests.Close();
        _etcd.Dispose();
    }
}
