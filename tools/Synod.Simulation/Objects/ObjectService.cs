using Synod.Contracts;
using Synod.Engine;
using Synod.Engine.Apply;
using Synod.Engine.Requests;
using Synod.Objects;
using Synod.Objects.Storage;
using Synod.Objects.Transactions;
using Synod.Paxos;
using Synod.Simulation.Nodes;

namespace Synod.Simulation.Objects;

/// <summary>
/// What the server of the ZEO protocol does on a node besides its messages: it tells the connections what happens, in
/// the order in which it happens, and ends abandoned transactions.
/// </summary>
internal sealed class ObjectService(ObjectWorld world, Life life) : StateMachineService, IObjectObserver
{
    private const int EntriesPerTurn = 20;

    private static readonly TimeSpan LookEvery = TimeSpan.FromMilliseconds(200);

    private readonly List<ObjectConnection> _connections = [];
    private readonly TransactionWatch _watch =
        new(life.Machine.Id.Number, (uint)world.Chance.Next(), ObjectWorld.Limits);

    private IServiceHost _host = null!;
    private ObjectDatabase _database = null!;
    private Instant _lookDue;

    public ulong Owner => _watch.Owner;

    /// <summary>Whether packing has removed everything that it may remove, and no transaction is open.</summary>
    public bool IsQuiet { get; private set; }

    public override void Start(IServiceHost host, IStateMachine state)
    {
        _host = host;
        Installed(state);
    }

    public override void Installed(IStateMachine state)
    {
        _database = (ObjectDatabase)state;
        _database.Observer = this;
        world.Ledger.CatchUp(_database.Tables);
        CloseAll();
    }

    public override void Stop(Failure failure) => CloseAll();

    /// <summary>From now on the connection hears of every transaction. Call it within a query.</summary>
    public void Register(ObjectConnection connection) => _connections.Add(connection);

    public void VoteEnded(TransactionKey key, VoteResult result)
    {
        world.Votes.Ended(key, result);
        OwnerOf(key)?.VoteEnded(result);
    }

    public void Committed(TransactionKey key, CommittedTransaction transaction)
    {
        world.Ledger.Committed(life.Machine.Name, transaction, _database.Tables);
        var owner = OwnerOf(key);
        foreach (var connection in _connections)
        {
            if (connection == owner)
            {
                owner.Committed(transaction);
            }
            else if (!connection.IsClosed)
            {
                connection.Invalidate(transaction);
            }
        }
    }

    public void Ended(TransactionKey key)
    {
        world.Ended++;
        OwnerOf(key)?.Close();
    }

    public override Instant Turn(Instant now, bool isIdle)
    {
        world.Votes.Look(life.Machine.Name, _database.OpenTransactions);
        var hasMore = _database.RemoveOldRevisions(EntriesPerTurn);
        IsQuiet = !hasMore && !_database.OpenTransactions.Any();
        if (now >= _lookDue)
        {
            _lookDue = now + LookEvery;
            _connections.RemoveAll(static connection => connection.IsClosed);
            var commands = _watch.Look(now, _database.OpenTransactions, key => OwnerOf(key) is { IsClosed: false });
            foreach (var (key, command) in commands.Where(_ => !world.Bugs.KeepsLocks))
            {
                var owner = OwnerOf(key);
                _host.Submit(new ObjectCommand(command, static _ => { }, failure =>
                {
                    if (!world.Bugs.KeepsClients && failure is (Failure.NoLeader or Failure.TimedOut))
                    {
                        owner?.Close();
                    }
                }));
            }
        }
        return hasMore ? now : _lookDue;
    }

    internal override PauseService BeginPauses() => new Pauses();

    private ObjectConnection? OwnerOf(TransactionKey key) =>
        key.Owner == Owner ? _connections.Find(connection => connection.Owns(key)) : null;

    private void CloseAll()
    {
        _connections.ForEach(static connection => connection.Close());
        _connections.Clear();
    }

    /// <summary>All simulated queries are loads or registrations.</summary>
    private sealed class Pauses : PauseService
    {
        private bool _mayChangeLoads;

        public override void Expect(ReadOnlySpan<byte> command) =>
            _mayChangeLoads |= ObjectDatabase.MayChangeLoads(command);

        public override bool Admits(QueryRequest read) =>
            read is ObjectQuery && !(read.Linearizable && _mayChangeLoads);
    }
}

/// <summary>A read of the database.</summary>
internal sealed class ObjectQuery(bool linearizable, Action<ObjectDatabase> run, Action fail)
    : QueryRequest(linearizable)
{
    public override void Run(IStateMachine state) => run((ObjectDatabase)state);

    public override void Fail(Failure failure) => fail();
}

/// <summary>A command for the database.</summary>
internal sealed class ObjectCommand(byte[] command, Action<Outcome> applied, Action<Failure> fail)
    : CommandRequest(command)
{
    public override void Applied(Outcome outcome, IStateMachine state) => applied(outcome);

    public override void Fail(Failure failure) => fail(failure);
}
