using Synod.Contracts;
using Synod.Engine.Requests;
using Synod.Engine.Snapshots;
using Synod.KeyValue.Commands;
using Synod.KeyValue.Requests;
using Synod.Paxos;

namespace Synod.KeyValue.Values;

/// <summary>
/// Lets an idle node delete compacted values. That takes two snapshots with different slots, so it submits empty
/// transactions. Otherwise a full disk, which refuses writes, would stay full, and a damaged file would stay in use.
/// </summary>
internal sealed class IdleRelease(Action<WriteRequest> submit)
{
    /// <summary>For each compaction. If snapshots fail, further ones would use up the reserve of the journal.</summary>
    private const int CommandsMax = 4;

    private static readonly TimeSpan IdleAfter = TimeSpan.FromSeconds(40);

    private Slot _applied;
    private Instant _submitAt = Instant.Never;
    private (long Compacted, bool HasSuspect) _cause;
    private int _commands;

    public void Turn(Instant now, Slot applied, OrderedStore store)
    {
        if (applied != _applied || store.Files is not { RetainedBytes: > 0 } files)
        {
            (_applied, _submitAt) = (applied, now + IdleAfter);
            return;
        }

        var cause = (store.CompactedRevision, files.RetainsSuspect);
        (_commands, _cause) = (cause == _cause ? _commands : 0, cause);
        if (now >= _submitAt && _commands < CommandsMax
            && (files.RetainsSuspect || files.RetainedBytes >= ((IFiledStateMachine)store).SnapshotAfterBytes))
        {
            (_submitAt, _commands) = (now + IdleAfter, _commands + 1);
            submit(new EmptyTransaction(CommandWriter.Create(static writer => writer.Txn(default))));
        }
    }

    private sealed class EmptyTransaction(ReadOnlyMemory<byte> command) : WriteRequest(command)
    {
        public override void Applied(Outcome outcome, OrderedStore store)
        {
            // Only its slot matters.
        }

        public override void Fail(Failure failure)
        {
            // The next one follows after the same time.
        }
    }
}
