using Synod.Contracts.Messages;
using Synod.Paxos;
using Synod.Paxos.Transactions;
using Synod.Registers.Requests;

namespace Synod.Registers.Transactions;

/// <summary>
/// Stores the keys that are too long for one commit record. Each part is staged in a register of its own, and the
/// record names these registers. They never get an Apply. Only a recovery releases them, and it does so when the record
/// is gone or can never exist.
/// </summary>
/// <param name="exchange">Sends the steps.</param>
/// <param name="transaction">The transaction. It holds its primary register.</param>
/// <param name="primary">The key of that register.</param>
/// <param name="parts">The encoded keys.</param>
/// <param name="deadline">When the transaction times out.</param>
/// <param name="ended">Gets the keys of the record; or null, and the failure of a step if it has one.</param>
internal sealed class KeyLists(
    TransactionExchange exchange, Ballot transaction, Value primary, List<Value> parts, Instant deadline,
    Action<Value?, RegisterFailure?> ended) : StepOwner
{
    private readonly List<ReadOnlyMemory<byte>> _registers = [];
    private StepRequest? _failed;
    private bool _isLocked;

    /// <summary>If a client uses such a key too, it only waits for the transaction.</summary>
    private static ReadOnlySpan<byte> Prefix => [0xFF, 0xFF, 0xFF, (byte)'k', (byte)'e', (byte)'y', (byte)'s'];

    public override void Take(RegisterRequest ended)
    {
        _failed = ended is StepRequest { Reply.Answer: not StepAnswer.Done } step ? step : null;
        _isLocked = !_isLocked;
    }

    public override void Continue()
    {
        if (_failed is not null)
        {
            ended(null, _failed.Failure);
        }
        else if (_isLocked)
        {
            var list = new ChangeResult { Payload = parts[_registers.Count - 1].Bytes };
            Send(new TransactionStep(StepKind.Stage, transaction, Data: TransactionCodec.Encode(list, version: 0)));
        }
        else if (_registers.Count < parts.Count)
        {
            var key = new ByteWriter(0);
            Prefix.CopyTo(key.Take(Prefix.Length));
            key.Ballot(transaction);
            key.U32((uint)_registers.Count);
            _registers.Add(key.Memory);
            Send(new TransactionStep(StepKind.Lock, transaction, primary));
        }
        else
        {
            ended(TransactionCodec.EncodeLists(_registers), null);
        }
    }

    /// <summary>The <see cref="IntentReserve"/> has counted the memory of the lists.</summary>
    private void Send(in TransactionStep step) => exchange.Send(
        new StepRequest(exchange, this, _registers[^1], step) { StaysHere = true, IgnoresMemoryLimit = true },
        deadline);
}
