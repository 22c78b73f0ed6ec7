using Synod.Paxos;
using Synod.Paxos.Transactions;
using static Synod.Explorer.Transactions.TransactionRegisters;

namespace Synod.Explorer.Transactions;

/// <summary>A node that runs one <see cref="RecoveryCoordinator"/> at a time, and the steps on their way.</summary>
internal sealed class RecoveringNode(TransactionRegisters registers, TransactionWorldOptions options)
{
    /// <summary>By register: the step on its way.</summary>
    private readonly byte[] _sent = new byte[registers.Count];

    /// <summary>By register: the answer on its way back, as a <see cref="Reply"/>.</summary>
    private readonly byte[] _replies = new byte[registers.Count];
    private RecoveryCoordinator? _coordinator;

    private enum Reply : byte
    {
        None,
        Done,
        Committed,
        List,
    }

    /// <summary>The transaction that the node ends, or -1.</summary>
    public int Transaction { get; private set; } = -1;

    public StepKind SentTo(int r) => (StepKind)_sent[r];

    public bool HasReplyFrom(int r) => _replies[r] != 0;

    /// <summary>The node sees an intent or a commit record of the transaction.</summary>
    public void Find(int t, int r)
    {
        Transaction = t;
        (_coordinator ??= new RecoveryCoordinator(ValueOf(registers.Keys[t][0]))).Add(ValueOf(r));
        Send(hasAsked: false);
    }

    /// <summary>The register takes the step.</summary>
    public void Step(int r)
    {
        var kind = SentTo(r);
        var isCommitted = registers.Step(kind, Transaction, r) == StepAnswer.Committed;
        (_sent[r], _replies[r]) = (0, (byte)(
            isCommitted && options.Mistake != HostMistake.IgnoresRecord ? Reply.Committed
            : kind == StepKind.Inspect && registers.States[r].WriteOf(IdOf(Transaction)) is not null ? Reply.List
            : Reply.Done));
    }

    /// <summary>The node gets the answer of the register.</summary>
    public void Hear(int r)
    {
        var reply = (Reply)_replies[r];
        var areLists = reply == Reply.Committed && options.HasLists;
        var keys = reply == Reply.Done || options.Mistake == HostMistake.IgnoresKeys ? []
            : areLists ? registers.Used[Transaction][^1..] : registers.Keys[Transaction][1..];
        _replies[r] = 0;
        _coordinator!.Take(
            reply == Reply.Committed ? StepAnswer.Committed : StepAnswer.Done, keys.Select(ValueOf), areLists);
        Send(hasAsked: true);
    }

    /// <summary>The step or its answer is lost. A step that happens later is like that of a slow node.</summary>
    public void TimeOut(int r)
    {
        (_sent[r], _replies[r]) = (0, 0);
        _coordinator!.Take(StepAnswer.Unknown, [], areLists: false);
        Send(hasAsked: true);
    }

    public void Reset()
    {
        (Transaction, _coordinator) = (-1, null);
        Array.Clear(_sent);
        Array.Clear(_replies);
    }

    public void Write(StateWriter writer)
    {
        writer.WriteByte((byte)(Transaction + 1));
        if (_coordinator is not null)
        {
            _coordinator.WriteState(writer);
            writer.WriteBytes(_sent);
            writer.WriteBytes(_replies);
        }
    }

    public void Read(ref StateReader reader)
    {
        Reset();
        if ((Transaction = reader.ReadByte() - 1) >= 0)
        {
            (_coordinator = new RecoveryCoordinator(ValueOf(registers.Keys[Transaction][0]))).ReadState(ref reader);
            reader.ReadBytes().CopyTo(_sent);
            reader.ReadBytes().CopyTo(_replies);
        }
    }

    private void Send(bool hasAsked)
    {
        while (_coordinator!.TryNext(out var kind, out var key))
        {
            if (hasAsked && _coordinator.Phase == RecoveryPhase.Deciding && options.Mistake == HostMistake.ReusesAnswer)
            {
                _coordinator.Take(StepAnswer.Done, [], areLists: false);
            }
            else
            {
                _sent[key.Span[0]] = (byte)kind;
            }
        }
        if (_coordinator.Phase == RecoveryPhase.Ended)
        {
            Reset();
        }
    }
}
