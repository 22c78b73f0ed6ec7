using Synod.Objects;
using Synod.Objects.Transactions;
using Synod.Simulation.Nodes;
using Synod.Simulation.Time;

namespace Synod.Simulation.Objects;

/// <summary>
/// A ZODB client: it transfers amounts between accounts, merges conflicts, undoes its transfers, and can disappear
/// between any two steps.
/// </summary>
/// <param name="world">The world.</param>
/// <param name="chance">Its randomness.</param>
/// <param name="home">The node on which it writes all accounts once; null for a client that uses any node.</param>
internal sealed class ObjectClient(ObjectWorld world, Chance chance, Machine? home = null)
{
    /// <summary>ZEO's client votes this many times at most.</summary>
    private const int VotesMax = 9;

    private static readonly TimeSpan StepMost = TimeSpan.FromMilliseconds(5);
    private static readonly TimeSpan SilenceMost = ObjectWorld.Limits.VotedMax * 2;

    private readonly ClientCache _cache = new(world.Ledger, world.World.Judges.Verdicts);
    private ObjectConnection? _connection;
    private ulong _lastCommit;

    /// <summary>Ends when the client has nothing more to do.</summary>
    public Task Ended { get; private set; } = Task.CompletedTask;

    public void Start() => Ended = RunAsync();

    private bool IsDone => home is null ? world.World.ClientsRest : _lastCommit != 0;

    private async Task RunAsync()
    {
        while (!IsDone)
        {
            await PauseAsync(world.World.Options.ThinkMost).ConfigureAwait(false);
            if (_connection is { IsOpen: true } connection)
            {
                await TransactAsync(connection).ConfigureAwait(false);
            }
            else if (world.FindLife(home ?? chance.Pick(world.World.Machines)) is { } life)
            {
                _connection = new ObjectConnection(world, life, _cache, chance.Fork());
                await _connection.RegisterAsync().ConfigureAwait(false);
            }
        }
    }

    private async Task TransactAsync(ObjectConnection connection)
    {
        var undoes = _lastCommit != 0 && home is null && chance.OneIn(12) ? _lastCommit : 0;
        var transaction = new IntendedTransaction(world.NextNumber(), undoes);
        if (undoes == 0 && !await ReadAsync(connection, transaction).ConfigureAwait(false))
        {
            return;
        }
        connection.Begin(transaction);
        for (var chunk = 0u; chunk < transaction.Chunks; chunk++)
        {
            connection.AddChunk(chunk);
        }
        var operations = new OperationWriter();
        transaction.Describe(operations, isChecked: !world.Bugs.WritesUnchecked);
        for (var votes = 0; votes < VotesMax; votes++)
        {
            var result = await VoteAsync(connection, operations).ConfigureAwait(false);
            if (result is VoteGranted)
            {
                await FinishAsync(connection, transaction).ConfigureAwait(false);
                return;
            }
            if (result is not VoteConflicts conflicts || Disappears(connection))
            {
                return;
            }
            if (!await TryMergeAsync(connection, transaction, operations, conflicts).ConfigureAwait(false))
            {
                break;
            }
        }
        connection.Abort();
    }

    /// <summary>Reads one snapshot, and decides what to write.</summary>
    private async Task<bool> ReadAsync(ObjectConnection connection, IntendedTransaction transaction)
    {
        var before = _cache.LastTid + 1;
        var (first, count) = home is null ? (chance.Below(world.Accounts), chance.Between(2, 3)) : (0, world.Accounts);
        var sum = 0;
        for (var i = 0; i < count; i++)
        {
            var oid = (ulong)((first + i) % world.Accounts);
            if (await LoadAsync(connection, oid, before).ConfigureAwait(false) is not { } read)
            {
                return false;
            }
            var amount = i == count - 1 ? -sum : chance.Between(-9, 9);
            sum += amount;
            transaction.Add(oid, read, amount);
        }
        // Many clients check the first account, so that transactions with different writes share a read.
        var check = chance.OneIn(2) ? 0 : (ulong)chance.Below(world.Accounts);
        if (chance.OneIn(2) && !transaction.Writes.ContainsKey(check)
            && await LoadAsync(connection, check, before).ConfigureAwait(false) is { Data: not null } other)
        {
            transaction.Checks.Add(check, other.Tid);
        }
        transaction.Chunks = chance.OneIn(6) ? (uint)chance.Between(1, 4) : 0;
        return connection.IsOpen;
    }

    private async Task<LoadedRevision?> LoadAsync(ObjectConnection connection, ulong oid, ulong before)
    {
        var found = _cache.Find(oid, before);
        if (found is null)
        {
            found = await connection.ReadAsync(
                database => Load(database, oid, world.Bugs.LoadsNewest ? long.MaxValue : before)).ConfigureAwait(false);
            if (found is null)
            {
                return null; // It was created later, or its revision was packed.
            }
            _cache.Store(oid, found);
        }
        world.Ledger.JudgeRead(oid, before, found);
        return found;
    }

    private static LoadedRevision? Load(ObjectDatabase database, ulong oid, ulong before)
    {
        var missing = new LoadedRevision(0, null, 0);
        return database.Tables.TryGetBefore(oid, before, out var revision, out var end)
            ? revision.Data is null ? missing : new LoadedRevision(revision.Tid, revision.Data, end)
            : database.Tables.NewestOf(oid, out _) == 0 ? missing : null;
    }

    private async Task<VoteResult?> VoteAsync(ObjectConnection connection, OperationWriter operations)
    {
        var pieces = operations.TakePieces(chance.Between(8, 200)).ToList();
        foreach (var piece in pieces.SkipLast(1))
        {
            connection.Add(piece);
            await PauseAsync(StepMost).ConfigureAwait(false);
            if (Disappears(connection))
            {
                return null;
            }
        }
        return await connection.VoteAsync(pieces[^1]).ConfigureAwait(false);
    }

    private async Task<bool> TryMergeAsync(
        ObjectConnection connection, IntendedTransaction transaction, OperationWriter operations,
        VoteConflicts conflicts)
    {
        world.Conflicts++;
        foreach (var (oid, newest, _, _) in conflicts.Conflicts)
        {
            var theirs = await connection.ReadAsync(database => database.Tables.TryGet(oid, newest, out var revision)
                ? new LoadedRevision(newest, revision.Data, 0) : null).ConfigureAwait(false);
            if (theirs is null)
            {
                return false; // The connection is lost, or a later commit was packed.
            }
            var write = transaction.Writes[oid];
            transaction.Add(oid, theirs, write.Amount);
            if (world.Bugs.MergesBlindly)
            {
                transaction.Writes[oid] = write with { Seen = newest };
            }
            operations.Store(oid, newest, transaction.Writes[oid].Data);
        }
        return true;
    }

    private async Task FinishAsync(ObjectConnection connection, IntendedTransaction transaction)
    {
        await PauseAsync(home is null && chance.OneIn(40) ? SilenceMost : StepMost).ConfigureAwait(false);
        if (Disappears(connection))
        {
            return;
        }
        if (home is null && chance.OneIn(10))
        {
            connection.Abort();
            return;
        }
        var committed = await connection.FinishAsync().ConfigureAwait(false);
        if (committed is not null)
        {
            _cache.Committed(committed.Tid, committed.Oids, transaction);
            _lastCommit = committed.Tid;
        }
        if (committed is not null || world.Bugs.GuessesDone)
        {
            world.Ledger.Acknowledge(transaction.Number);
        }
        if (home is null && chance.OneIn(30))
        {
            connection.Pack(_cache.LastTid);
        }
        var count = chance.Between(1, 5);
        if (chance.OneIn(10) && await connection.ReserveAsync((uint)count).ConfigureAwait(false) is { } reserved)
        {
            world.Ledger.Reserve(reserved.First, count);
        }
    }

    /// <summary>Sometimes the process of the client ends here, and another one takes its place.</summary>
    private bool Disappears(ObjectConnection connection)
    {
        if (home is not null || !chance.OneIn(60))
        {
            return false;
        }
        connection.Abandon(chance.OneIn(2) ? TimeSpan.Zero : chance.Between(TimeSpan.Zero, SilenceMost));
        if (chance.OneIn(2))
        {
            _cache.Clear(); // The other half keeps it in a file.
        }
        return true;
    }

    private Task PauseAsync(TimeSpan most)
    {
        var ended = new TaskCompletionSource();
        world.World.Scheduler.After(chance.Between(TimeSpan.Zero, most), ended.SetResult);
        return ended.Task;
    }
}
