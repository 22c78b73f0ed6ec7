using System.Globalization;
using System.Security.Cryptography;
using Synod.Api.Zeo.Connections;
using Synod.Api.Zeo.Protocol;
using Synod.Contracts;
using Synod.Engine;
using Synod.Engine.Apply;
using Synod.Engine.Requests;
using Synod.Objects;
using Synod.Objects.Storage;
using Synod.Objects.Transactions;
using Synod.Paxos;

namespace Synod.Api.Zeo.Databases;

/// <summary>
/// Tells the connections of this node what happens in a database. Invalidations and the ends of a client's own
/// transactions come from the thread that applies commands, so they keep their order. That thread calls all methods.
/// </summary>
internal sealed class DatabaseHub(TimeProvider time) : StateMachineService, IObjectObserver
{
    /// <summary>Clients send a message at least every 60 seconds. Without one for this time they are gone.</summary>
    private static readonly TimeSpan SilenceMax = TimeSpan.FromMinutes(3);

    /// <summary>How many entries a turn examines after a pack. Commits and reads wait for it.</summary>
    private const int EntriesWhenIdle = 200;
    private const int EntriesWhenBusy = 10;

    /// <summary>Without a leader for this time, clients continue at another node, because this one may be cut off.</summary>
    private static readonly TimeSpan NoLeaderMax = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan LookEvery = TimeSpan.FromMilliseconds(500);

    private readonly List<ZeoConnection> _connections = [];
    private IServiceHost _host = null!;
    private TransactionWatch _watch = null!;
    private ObjectDatabase _database = null!;
    private Instant _lookDue;

    /// <summary>A clock that stands still during a long vote or commit, because no node can renew then.</summary>
    private Instant _counted = new(1);
    private Instant? _lastLeader;
    private ulong _reportedTid;

    public ClusterClock Clock { get; } = new(time);

    /// <summary>Set it before the start.</summary>
    public TransactionLimits Limits { get; set; } = new();

    /// <summary>The last transaction that is in the outboxes of all connections. Any thread may read it.</summary>
    public ulong ReportedTid => Volatile.Read(ref _reportedTid);

    /// <summary>Identifies this process in the keys of its transactions.</summary>
    public ulong Owner => _watch.Owner;

    /// <summary>What the clients of this node have done.</summary>
    public DatabaseCounters Counters { get; } = new();

    /// <inheritdoc/>
    public override void Start(IServiceHost host, IStateMachine state)
    {
        _host = host;
        _watch = new TransactionWatch(
            host.Status.Self.Number, BitConverter.ToUInt32(RandomNumberGenerator.GetBytes(sizeof(uint))),
            Limits);
        Installed(state);
    }

    /// <inheritdoc/>
    public override void Installed(IStateMachine state)
    {
        _database = (ObjectDatabase)state;
        _database.Observer = this;
        CloseAll("a snapshot has replaced the state, with transactions that clients have not heard of");
        Volatile.Write(ref _reportedTid, _database.Progress.LastTid);
    }

    /// <inheritdoc/>
    public override void Stop(Failure failure) => CloseAll("this node stops");

    /// <summary>From now on the connection hears of every transaction. Call it within a query.</summary>
    public void Register(ZeoConnection connection) => _connections.Add(connection);

    /// <inheritdoc/>
    public void VoteEnded(TransactionKey key, VoteResult result) => OwnerOf(key)?.Transactions.VoteEnded(key, result);

    /// <inheritdoc/>
    public void Committed(TransactionKey key, CommittedTransaction transaction)
    {
        var owner = OwnerOf(key);
        byte[]? invalidation = null;
        foreach (var connection in _connections)
        {
            if (connection == owner)
            {
                owner.Transactions.Committed(key, transaction.Tid, _database.Progress);
            }
            else if (!connection.IsClosed)
            {
                connection.Send(invalidation ??= InvalidationOf(transaction));
            }
        }
        Volatile.Write(ref _reportedTid, transaction.Tid);
    }

    /// <inheritdoc/>
    public void Ended(TransactionKey key) => OwnerOf(key)?.Transactions.Ended(key);

    public void Packed()
    {
        var info = ZeoMessage.Info(_database.Progress);
        _connections.ForEach(connection => connection.Send(info));
    }

    public override ReadOnlyMemory<byte> Answer(ReadOnlyMemory<byte> question) =>
        Clock.Answer(question, _host.Configuration.Voters);

    /// <inheritdoc/>
    public override Instant Turn(Instant now, bool isIdle)
    {
        var hasMore = _database.RemoveOldRevisions(isIdle ? EntriesWhenIdle : EntriesWhenBusy);
        if (now >= _lookDue)
        {
            _counted += LookEvery + (now - _lookDue < LookEvery ? now - _lookDue : LookEvery);
            _lookDue = now + LookEvery;
            _lastLeader = _host.Status.Leader == NodeId.None ? _lastLeader ?? now : now;
            if (now - _lastLeader > NoLeaderMax)
            {
                CloseAll("this node reaches no majority, so its data may be old");
            }
            foreach (var silent in _connections.Where(static connection => connection.Silence > SilenceMax))
            {
                silent.Close("the client is silent");
            }
            _connections.RemoveAll(static connection => connection.IsClosed);
            foreach (var (key, command) in _watch.Look(
                _counted, _database.OpenTransactions, key => OwnerOf(key) is { IsClosed: false }))
            {
                var owner = OwnerOf(key); // A failure is reported on another thread.
                _host.Submit(new ObjectCommand(command, static _ => { }, failure =>
                {
                    if (failure is Failure.NoLeader or Failure.TimedOut)
                    {
                        owner?.Close("the cluster does not answer this node"); // The client continues at another one.
                    }
                }));
            }
        }
        return Instant.Min(hasMore ? now : _lookDue, Clock.Turn(now, _host));
    }

    /// <summary>Describes the database, as monitoring tools of ZEO expect it. Call it within a query.</summary>
    public IReadOnlyList<KeyValuePair<string, object?>> Describe()
    {
        var open = _database.OpenTransactions.ToList();
        return
        [
            new("connections", (long)_connections.Count(static connection => !connection.IsClosed)),
            new("active_txns", (long)open.Count),
            new("waiting", (long)open.Count(static each => each.State == OpenState.Waiting)),
            new("loads", Counters[Counted.Loads]),
            new("stores", Counters[Counted.Stores]),
            new("commits", Counters[Counted.Commits]),
            new("aborts", Counters[Counted.Aborts]),
            new("conflicts", Counters[Counted.Conflicts]),
            new("conflicts_resolved", Counters[Counted.Resolved]),
            new("last-transaction", _database.Progress.LastTid.ToString("x16", CultureInfo.InvariantCulture)),
            new("start", Counters.Start.ToString("ddd MMM d HH:mm:ss yyyy", CultureInfo.InvariantCulture)),
            new("lock_time", null),
            new("timeout-thread-is-alive", true),
            new("leader", _host.Status.Leader.ToString()),
        ];
    }

    internal override PauseService BeginPauses() => new DatabasePauses();

    private ZeoConnection? OwnerOf(TransactionKey key) =>
        key.Owner == Owner ? _connections.Find(connection => connection.Transactions.Owns(key)) : null;

    private void CloseAll(string reason)
    {
        _connections.ForEach(connection => connection.Close(reason));
        _connections.Clear();
    }

    private static byte[] InvalidationOf(CommittedTransaction transaction) =>
        ZeoMessage.Push("invalidateTransaction", ZeoMessage.Invalidations(transaction.Tid, transaction.Oids));
}
