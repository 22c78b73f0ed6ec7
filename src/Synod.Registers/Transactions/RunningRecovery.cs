using Synod.Paxos;
using Synod.Paxos.Transactions;
using Synod.Registers.Requests;

namespace Synod.Registers.Transactions;

/// <summary>
/// Ends one transaction: turns a <see cref="TransactionRecovery"/> into requests. All registers that wait for the
/// transaction share it. Otherwise each of them would apply all writes.
/// </summary>
internal sealed class RunningRecovery(TransactionExchange exchange, Ballot transaction, ReadOnlyMemory<byte> primary)
    : StepOwner
{
    /// <summary>The other registers in which an intent was found.</summary>
    private readonly SortedSet<ReadOnlyMemory<byte>> _found = new(TransactionExchange.KeyOrder);

    /// <summary>The registers that still get the step of this phase.</summary>
    private readonly Queue<ReadOnlyMemory<byte>> _keys = new([primary]);

    /// <summary>The registers of the <see cref="KeyLists"/> that are not read yet.</summary>
    private readonly Queue<ReadOnlyMemory<byte>> _lists = new();
    private RecoveryPhase _phase;
    private StepAnswer _answer;
    private int _awaited;

    public Ballot Transaction => transaction;

    /// <summary>Adds a register that holds an intent of the transaction.</summary>
    public void Add(ReadOnlyMemory<byte> key)
    {
        if (!key.Span.SequenceEqual(primary.Span))
        {
            _found.Add(key);
        }
    }

    /// <summary>A list is empty if its intent is gone. Then another recovery has applied all writes.</summary>
    public override void Take(RegisterRequest ended)
    {
        var reply = ((StepRequest)ended).Reply;
        _awaited--;
        _answer = reply.Answer == StepAnswer.Done ? _answer : reply.Answer;
        if (TransactionCodec.ReadKeys(reply.Data, out var areLists) is { } keys)
        {
            keys.ForEach((areLists ? _lists : _keys).Enqueue);
        }
        else
        {
            _answer = StepAnswer.Unknown;
        }
    }

    public override void Continue()
    {
        SendSteps();
        while (_awaited == 0 && _phase != RecoveryPhase.Ended)
        {
            (_phase, _answer) = (TransactionRecovery.Next(_phase, _answer), StepAnswer.Done);
            if (_phase == RecoveryPhase.Forgetting)
            {
                _keys.Enqueue(primary);
            }
            SendSteps();
        }
        if (_phase == RecoveryPhase.Ended)
        {
            exchange.Remove(this);
        }
    }

    /// <summary>Any answer but Done ends the phase. The keys of a commit record stay for the next one.</summary>
    private void SendSteps()
    {
        while (_phase != RecoveryPhase.Ended && _answer == StepAnswer.Done
            && _awaited < TransactionExchange.RequestsInFlightMax)
        {
            if (_keys.TryDequeue(out var key))
            {
                Send(TransactionRecovery.StepOf(_phase), key);
            }
            else if (_phase == RecoveryPhase.Applying && _awaited == 0 && _lists.TryDequeue(out key))
            {
                Send(StepKind.Inspect, key);
            }
            else if (_phase == RecoveryPhase.Releasing && _found.Count > 0)
            {
                _found.Remove(key = _found.Min);
                Send(TransactionRecovery.StepOf(_phase), key);
            }
            else
            {
                return;
            }
        }
    }

    private void Send(StepKind kind, ReadOnlyMemory<byte> key)
    {
        _awaited++;
        exchange.Send(
            new StepRequest(exchange, this, key, new TransactionStep(kind, transaction)) { StaysHere = true },
            deadline: null);
    }
}
