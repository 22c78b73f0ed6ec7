using MessagePack;
using Synod.Api.Zeo.Databases;
using Synod.Api.Zeo.Protocol;
using Synod.Objects;
using Synod.Objects.Storage;
using Synod.Objects.Transactions;

namespace Synod.Api.Zeo.Connections;

/// <summary>
/// Calls that write. The client sends its operations one by one. They go to the cluster in pieces, and the vote decides
/// about all of them.
/// </summary>
internal sealed class TransactionCalls(ZeoConnection connection, TransactionBudget budget)
{
    /// <summary>Operations above this size are sent to the cluster before the vote.</summary>
    public const int PieceBytes = 512 * 1024;

    /// <summary>A longer buffer is not reused. Otherwise each client would keep its largest record in memory.</summary>
    private const int KeptBufferBytesMax = 2 * PieceBytes;

    private static ulong s_lastNumber;

    /// <summary>The connection's thread and the one that applies commands use the transaction.</summary>
    private readonly Lock _lock = new();

    private ClientTransaction? _current;

    public ZeoCall[] All =>
    [
        ZeoCall.OneWay("tpc_begin", Begin),
        ZeoCall.OneWay("storea", request => Add(request, Store)),
        ZeoCall.OneWay("checkCurrentSerialInTransaction", request => Add(
            request, static (ref MessagePackReader reader, ClientTransaction open) =>
                open.Operations.Check(reader.ReadId(), reader.ReadId()))),
        ZeoCall.OneWay("deleteObject", request => Add(request, static (ref MessagePackReader reader, ClientTransaction open) =>
            open.Operations.Delete(reader.ReadId(), reader.ReadId()))),
        ZeoCall.OneWay("restorea", request => Add(
            request, static (ref MessagePackReader reader, ClientTransaction open) => Restore(ref reader, open))),
        ZeoCall.OneWay("undoa", request => Add(request, Undo)),
        ZeoCall.OneWay("storeBlobShared", _ => TryRefuse(
            "the server has no directory for blobs that clients share; set shared-blob-dir off")),
        ZeoCall.OneWay("storeBlobStart", static _ => { }), // Some clients send it before the end of the last blob.
        ZeoCall.OneWay("storeBlobChunk", request => Add(request, AddChunk, hasNumber: false)),
        ZeoCall.OneWay("storeBlobEnd", request => Add(request, EndBlob)),
        ZeoCall.OneWay("restoreBlobEnd", request => Add(request, EndRestoredBlob)),
        new("vote", Vote),
        new("tpc_finish", Finish),
        new("tpc_abort", Abort),
    ];

    /// <summary>Whether this is the client's open transaction.</summary>
    public bool Owns(TransactionKey key)
    {
        lock (_lock)
        {
            return _current is { } open && open.Key == key;
        }
    }

    /// <summary>Ends the open transaction, because the client is gone.</summary>
    public void AbortAll()
    {
        if (End() is { } open)
        {
            connection.Submit(ObjectCommands.Abort(open.Key), static _ => { }); // If this fails, it expires.
        }
    }

    /// <summary>The next vote is refused, because a message of the client was not accepted.</summary>
    /// <returns>False if there is no transaction, or its vote has begun.</returns>
    public bool TryRefuse(string problem)
    {
        lock (_lock)
        {
            if (_current is not { Step: ClientStep.Collecting } open)
            {
                return false;
            }
            open.Refuse(problem);
            return true;
        }
    }

    /// <summary>A vote has ended.</summary>
    public void VoteEnded(TransactionKey key, VoteResult result)
    {
        ReadOnlyMemory<byte> request;
        lock (_lock)
        {
            if (_current is not { Step: ClientStep.Voting } open || open.Key != key)
            {
                return;
            }
            request = open.Request;
            open.Step = result is VoteGranted ? ClientStep.Voted : ClientStep.Collecting;
            if (result is VoteRefused)
            {
                Discard(open);
            }
            Count(open, result);
        }
        connection.Answer(VoteAnswer.Of(request, result));
    }

    /// <summary>The transaction was committed.</summary>
    public void Committed(TransactionKey key, ulong tid, Progress progress)
    {
        ReadOnlyMemory<byte> request;
        lock (_lock)
        {
            if (_current is not { Step: ClientStep.Committing } open || open.Key != key)
            {
                return;
            }
            request = open.Request;
            Discard(open);
        }
        connection.Database!.Hub.Counters.Add(Counted.Commits);
        connection.Send(ZeoMessage.Info(progress));
        connection.Answer(ZeoMessage.Tid(request, tid));
    }

    /// <summary>The cluster has ended the transaction without a commit.</summary>
    public void Ended(TransactionKey key)
    {
        if (Owns(key))
        {
            connection.Close("a transaction was ended, because it took too long");
        }
    }

    private void Begin(ZeoRequest request)
    {
        var reader = request.Read();
        var number = reader.ReadTransaction();
        var (user, description) = (reader.ReadData(), reader.ReadData());
        var extension = reader.ReadExtension();
        var tid = request.Count > 4 ? reader.ReadId() : 0;
        var status = request.Count > 5 && reader.ReadData() is { Length: 1 } text ? text.Span[0] : (byte)' ';
        if (connection.IsReadOnly)
        {
            connection.Close("a client that has registered for reading begins a transaction");
            return;
        }
        lock (_lock)
        {
            if (_current is { } open)
            {
                if (open.Number != number)
                {
                    connection.Close("the client begins a second transaction");
                }
                return;
            }
            var key = new TransactionKey(connection.Database!.Hub.Owner, Interlocked.Increment(ref s_lastNumber));
            _current = new ClientTransaction(
                number, key, new TransactionInfo(status, user, description, extension), tid, budget)
            {
                MustBeShort = connection.RefusesLongWrites,
                Problem = user.Length + description.Length + extension.Length > PieceBytes
                    ? $"user, description and extension have more than {PieceBytes} bytes"
                    : ZeoExtension.ProblemOf(extension) ?? connection.Database.Hub.Clock.ProblemOf(tid),
            };
            _current.TryCount(0); // The description takes memory before the first operation.
        }
    }

    private delegate void Operation(ref MessagePackReader reader, ClientTransaction open);

    /// <summary>Adds an operation. Its last argument is the number of the transaction, if it has one.</summary>
    private void Add(ZeoRequest request, Operation operation, bool hasNumber = true)
    {
        // Otherwise an operation of another transaction would be committed with this one.
        if (Current(ClientStep.Collecting) is not { } open || (hasNumber && NumberOf(request) != open.Number))
        {
            connection.Close($"{request.Method} needs an open transaction without a successful vote");
            return;
        }
        if (open.Problem is not null)
        {
            return;
        }
        var reader = request.Read();
        var before = open.Operations.Length;
        operation(ref reader, open);
        if (open.TryCount(open.Operations.Length - before) && open.Operations.Length > PieceBytes)
        {
            var operations = open.Operations;
            if (operations.Length > KeptBufferBytesMax)
            {
                open.Operations = new OperationWriter();
            }
            foreach (var piece in operations.TakePieces(PieceBytes))
            {
                Submit(open, ObjectCommands.Add(open.Key, open.Pieces++, piece.Span));
            }
        }
    }

    private static ulong NumberOf(in ZeoRequest request)
    {
        var reader = request.Read();
        for (var left = request.Count - 1; left > 0; left--)
        {
            reader.Skip();
        }
        return reader.ReadTransaction();
    }

    /// <summary>Sends a part of the transaction. The cluster may carry out the parts in another order.</summary>
    private void Submit(ClientTransaction open, byte[] part)
    {
        lock (_lock)
        {
            open.Unapplied++;
        }
        connection.Submit(part, _ =>
        {
            bool isLast;
            lock (_lock)
            {
                isLast = --open.Unapplied == 0 && open.Step == ClientStep.Voting;
            }
            if (isLast)
            {
                SendVote(open);
            }
        });
    }

    private void SendVote(ClientTransaction open) => connection.Submit(
        ObjectCommands.Vote(open.Key, open.Pieces++, open.Operations.Take(), open.Info, open.DemandedTid), static _ => { });

    private void Store(ref MessagePackReader reader, ClientTransaction open)
    {
        connection.Database!.Hub.Counters.Add(Counted.Stores);
        open.Operations.Store(reader.ReadId(), reader.ReadId(), reader.ReadData());
    }

    /// <summary>The vote visits all objects of the undone transaction, so they count as objects of this one.</summary>
    private void Undo(ref MessagePackReader reader, ClientTransaction open)
    {
        var tid = HistoryCalls.TidOf(reader.ReadData());
        if (connection.Tables is not { } tables)
        {
            open.Refuse("an undo needs the answer to the registration");
            return;
        }
        open.Operations.Undo(tid);
        if (tables.TryGetTransaction(tid, out var undone))
        {
            open.CountUndone(undone.Oids.Count, open.MustBeShort ? LongTransactions.BytesOfUndo(tables, undone) : 0);
        }
    }

    private static ulong Restore(ref MessagePackReader reader, ClientTransaction open)
    {
        var oid = reader.ReadId();
        reader.Skip(); // The number of the transaction; all objects get the one of tpc_begin.
        var data = reader.TryReadNil() ? default(ReadOnlyMemory<byte>?) : reader.ReadData();
        open.Operations.Restore(oid, reader.ReadId(), data);
        return oid;
    }

    private void AddChunk(ref MessagePackReader reader, ClientTransaction open)
    {
        for (var rest = reader.ReadData(); !rest.IsEmpty;)
        {
            var chunk = rest[..Math.Min(rest.Length, PieceBytes)];
            Submit(open, ObjectCommands.AddChunk(open.Key, open.Blobs, open.Chunks++, chunk.Span));
            rest = rest[chunk.Length..];
        }
    }

    private static void EndBlob(ref MessagePackReader reader, ClientTransaction open)
    {
        var oid = reader.ReadId();
        open.Operations.Store(oid, reader.ReadId(), reader.ReadData());
        GiveBlob(open, oid);
    }

    /// <summary>The same for an object that is written without a check. Clients of ZEO do not have this call.</summary>
    private static void EndRestoredBlob(ref MessagePackReader reader, ClientTransaction open) =>
        GiveBlob(open, Restore(ref reader, open));

    private static void GiveBlob(ClientTransaction open, ulong oid)
    {
        open.Operations.Blob(oid, open.Blobs++, open.Chunks);
        open.Chunks = 0;
    }

    private void Vote(ZeoRequest request)
    {
        var reader = request.Read();
        var number = reader.ReadTransaction();
        if (Current(ClientStep.Collecting) is not { } open || open.Number != number)
        {
            Refuse(request, "the transaction is not open, or its vote has succeeded already");
            return;
        }
        if (open.Problem is { } problem)
        {
            connection.Refusals.Add(problem);
            Refuse(request, problem);
            return;
        }
        open.Request = request.Id;
        bool isComplete;
        lock (_lock)
        {
            open.Step = ClientStep.Voting;
            isComplete = open.Unapplied == 0;
        }
        if (isComplete)
        {
            SendVote(open);
        }
    }

    private void Finish(ZeoRequest request)
    {
        var reader = request.Read();
        var number = reader.ReadTransaction();
        if (Current(ClientStep.Voted) is not { } open || open.Number != number)
        {
            // The client votes at most nine times, and then finishes without success.
            Refuse(request, "the transaction has no successful vote");
            return;
        }
        open.Request = request.Id;
        lock (_lock)
        {
            open.Step = ClientStep.Committing;
        }
        _ = CommitAsync(open, connection.Database!.Hub.Clock);
    }

    private async Task CommitAsync(ClientTransaction open, ClusterClock clock)
    {
        await clock.Known.ConfigureAwait(false);
        connection.Submit(ObjectCommands.Commit(open.Key, TransactionTime.Of(clock.Now)), outcome =>
        {
            if (!((CommandDone)outcome).IsDone)
            {
                connection.Close("a transaction was ended before its commit");
            }
        });
    }

    private void Abort(ZeoRequest request)
    {
        var reader = request.Read();
        var number = reader.ReadTransaction();
        ClientTransaction? open;
        bool isVoting;
        lock (_lock)
        {
            // A commit that has begun goes on. Its answer must take the place of its invalidation.
            isVoting = _current?.Step == ClientStep.Voting;
            open = _current?.Number == number && _current.Step != ClientStep.Committing ? End() : null;
        }
        if (open is not null)
        {
            connection.Submit(ObjectCommands.Abort(open.Key), static _ => { });
            if (isVoting)
            {
                Refuse(request with { Id = open.Request }, "the transaction was aborted during its vote");
            }
        }
        connection.Answer(ZeoMessage.Nil(request.Id));
    }

    private ClientTransaction? Current(ClientStep step)
    {
        lock (_lock)
        {
            return _current?.Step == step ? _current : null;
        }
    }

    /// <summary>Ends the open transaction and returns it, or null.</summary>
    private ClientTransaction? End()
    {
        lock (_lock)
        {
            if (_current is not { } open)
            {
                return null;
            }
            Discard(open);
            connection.Database!.Hub.Counters.Add(Counted.Aborts);
            return open;
        }
    }

    /// <summary>Call it under the lock. Without it, an idle client keeps the buffer of its last transaction.</summary>
    private void Discard(ClientTransaction open)
    {
        open.Step = ClientStep.Ended;
        open.ReleaseMemory();
        _current = null;
    }

    private void Count(ClientTransaction open, VoteResult result)
    {
        var counters = connection.Database!.Hub.Counters;
        switch (result)
        {
            case VoteGranted:
                counters.Add(Counted.Resolved, open.Conflicts);
                break;
            case VoteConflicts { Conflicts.Count: var conflicts }:
                open.Conflicts += conflicts;
                counters.Add(Counted.Conflicts, conflicts);
                break;
            default:
                counters.Add(Counted.Aborts);
                break;
        }
    }

    private void Refuse(in ZeoRequest request, string text) =>
        connection.Answer(ZeoErrors.Transaction(request.Id, text));
}
