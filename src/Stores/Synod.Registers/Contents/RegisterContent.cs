using System.Runtime.InteropServices;
using Synod.Contracts.Messages;
using Synod.Paxos;
using Synod.Paxos.Transactions;
using Synod.Registers.Transactions;
using Synod.Registers.Values;

namespace Synod.Registers.Contents;

/// <summary>
/// The fields of a register's value. The caller reads a value, changes the fields, and writes the next value. The
/// object can be reused.
/// </summary>
internal sealed class RegisterContent
{
    /// <summary>
    /// The longest time to live, in milliseconds: about 17,000 years. Longer ones become this one. A
    /// <see cref="TimeSpan"/> must hold it together with the allowance for the drift of clocks.
    /// </summary>
    public const ulong TimeToLiveMax = 1UL << 49;

    /// <summary>
    /// The stored length of an outcome is higher by this number. The numbers below it are the statuses without one.
    /// </summary>
    private const int LengthOffset = 2;

    private readonly List<KeptChange> _kept = [];
    private readonly ByteWriter _writer = new();
    private readonly ByteWriter _keptWriter = new();
    private readonly ByteWriter _transactionWriter = new(0);
    private readonly ByteBlocks _blocks = new();

    /// <summary>
    /// The most bytes of all outcomes. Above it, the oldest outcomes are removed. A node needs an outcome only while its
    /// client waits, but it would stay until that node changes the register again.
    /// </summary>
    public int OutcomeBytesMax { get; init; } = int.MaxValue;

    /// <summary>Grows with each change; 0 if the register never had content.</summary>
    public ulong Version { get; set; }

    /// <summary>The content for clients; null if the register is empty or deleted.</summary>
    public ReadOnlyMemory<byte>? Payload { get; set; }

    /// <summary>The time to live in milliseconds; 0 if the register does not expire.</summary>
    public ulong TimeToLive { get; private set; }

    /// <summary>Identifies the proposal that last set the time to live.</summary>
    public ulong ExpiryStamp { get; private set; }

    /// <inheritdoc cref="ContentHead.Date"/>
    public ulong Date { get; private set; }

    /// <inheritdoc cref="ContentHead.LacksDate"/>
    public bool LacksDate => TimeToLive != 0 && Date == 0 && !LockRules.IsLock(Payload.GetValueOrDefault().Span);

    /// <summary>The recent changes, in the order in which they happened.</summary>
    public ReadOnlySpan<KeptChange> Kept => CollectionsMarshal.AsSpan(_kept);

    /// <summary>The bytes of the outcomes that are kept.</summary>
    public int KeptBytes { get; private set; }

    /// <summary>The intent and the commit records.</summary>
    public TransactionState Transactions { get; set; }

    /// <summary>The version of a write in the round with this number.</summary>
    public ulong NextVersion(ulong round) => Math.Max(Version, round) + 1;

    /// <summary>The intent and the commit records of a well-formed value.</summary>
    public static TransactionState TransactionsOf(Value? value)
    {
        TransactionState state = default;
        if (value is { } present && ContentHead.HasTransactions(present.Span))
        {
            Check.That(ContentHead.TryRead(present.Span, out var head)
                && TransactionCodec.TryRead(present.Bytes[head.Transactions], out state));
        }
        return state;
    }

    /// <summary>Sets the time to live, without a date.</summary>
    /// <param name="timeToLive">The time to live.</param>
    /// <param name="stamp">Identifies the proposal that sets it.</param>
    public void SetTimeToLive(TimeSpan timeToLive, ulong stamp)
    {
        var milliseconds = (ulong)Math.Ceiling(Math.Max(timeToLive.TotalMilliseconds, 1));
        (TimeToLive, ExpiryStamp) = (Math.Min(milliseconds, TimeToLiveMax), stamp);
        Date = 0;
    }

    /// <summary>
    /// Gives the time to live a date, if it lacks one. A lock gets none, because wrong clocks must not give it to a
    /// second holder.
    /// </summary>
    /// <returns>Whether the content has changed.</returns>
    public bool TrySetDate(ulong date)
    {
        if (date == 0 || !LacksDate)
        {
            return false;
        }
        Date = date;
        return true;
    }

    /// <summary>Removes the time to live, so that the register does not expire.</summary>
    public void ClearTimeToLive()
    {
        TimeToLive = 0;
        ExpiryStamp = 0;
        Date = 0;
    }

    /// <summary>Deletes the payload. The version and the recent changes stay.</summary>
    public void Delete()
    {
        Payload = null;
        ClearTimeToLive();
    }

    /// <summary>
    /// Stores a change, and removes those changes of the same node whose outcomes are no longer needed.
    /// </summary>
    /// <param name="change">The change.</param>
    /// <param name="forgetBelow">The node's changes below this sequence have ended at their clients.</param>
    public void Keep(in KeptChange change, ulong forgetBelow)
    {
        var count = 0;
        KeptBytes = change.Outcome.Length;
        for (var i = 0; i < _kept.Count; i++)
        {
            var id = _kept[i].Id;
            if (id.Node != change.Id.Node || (id.HasSameOrigin(change.Id) && id.Sequence >= forgetBelow))
            {
                KeptBytes += _kept[i].Outcome.Length;
                _kept[count++] = _kept[i];
            }
        }
        _kept.RemoveRange(count, _kept.Count - count);
        _kept.Add(change);
        for (var i = 0; i < count && KeptBytes > OutcomeBytesMax; i++)
        {
            if (_kept[i] is { Outcome.Length: > 0 and var length } old)
            {
                KeptBytes -= length;
                _kept[i] = old with { Status = KeptStatus.OutcomeRemoved, Outcome = default };
            }
        }
    }

    /// <summary>
    /// Removes the changes of nodes that are no longer members. No member takes such a change any more, and otherwise every
    /// replaced node would leave an outcome behind.
    /// </summary>
    public void ForgetFormer(Configuration members)
    {
        for (var i = _kept.Count - 1; i >= 0; i--)
        {
            if (!members.IsVoter(_kept[i].Id.Node))
            {
                _kept.RemoveAt(i);
            }
        }
    }

    /// <summary>Reads a value. The fields refer to its memory.</summary>
    /// <returns>False if the value is malformed. The fields are undefined then.</returns>
    public bool TryRead(Value? value)
    {
        _kept.Clear();
        (Version, KeptBytes, Transactions) = (0, 0, default);
        Delete();
        if (value is not { } present)
        {
            return true;
        }
        var bytes = present.Bytes;
        var span = bytes.Span;
        if (!ContentHead.TryRead(span, out var head))
        {
            return false;
        }
        (Version, TimeToLive, ExpiryStamp) = (head.Version, head.TimeToLive, head.ExpiryStamp);
        Date = head.Date;
        var position = head.Length;
        var end = position + head.KeptBytes;
        while (position < end)
        {
            if (!CompactNumber.TryRead(span, ref position, out var node) || node is 0 or > uint.MaxValue
                || !CompactNumber.TryRead(span, ref position, out var incarnation)
                || incarnation is 0 or > uint.MaxValue
                || !CompactNumber.TryRead(span, ref position, out var sequence)
                || !CompactNumber.TryRead(span, ref position, out var code)
                || position > end || code > (ulong)(end - position + LengthOffset))
            {
                return false;
            }
            var (status, length) = code switch
            {
                0 => (KeptStatus.NotDone, 0),
                1 => (KeptStatus.OutcomeRemoved, 0),
                _ => (KeptStatus.Done, (int)code - LengthOffset),
            };
            var id = new ChangeId(new NodeId((uint)node), (uint)incarnation, sequence);
            _kept.Add(new KeptChange(id, status, bytes.Slice(position, length)));
            position += length;
            KeptBytes += length;
        }
        if (head.TransactionBytes > 0)
        {
            if (!TransactionCodec.TryRead(bytes[head.Transactions], out TransactionState state) || state.IsEmpty)
            {
                return false;
            }
            (Transactions, end) = (state, end + head.TransactionBytes);
        }
        if (head.HasPayload)
        {
            Payload = bytes[end..];
        }
        return head.HasPayload || end == span.Length;
    }

    /// <summary>Writes the fields as a value with memory of its own.</summary>
    public Value Write()
    {
        _writer.Clear();
        _writer.U8((byte)((Payload is null ? 0 : ContentHead.PayloadFlag)
            | (TimeToLive == 0 ? 0 : ContentHead.ExpiryFlag)
            | (Date == 0 ? 0 : ContentHead.DateFlag)
            | (Transactions.IsEmpty ? 0 : ContentHead.TransactionFlag)));
        CompactNumber.Write(_writer, Version);
        if (TimeToLive != 0)
        {
            CompactNumber.Write(_writer, TimeToLive);
            CompactNumber.Write(_writer, ExpiryStamp);
        }
        if (Date != 0)
        {
            CompactNumber.Write(_writer, Date);
        }
        _transactionWriter.Clear();
        if (!Transactions.IsEmpty)
        {
            TransactionCodec.Write(_transactionWriter, Transactions);
            CompactNumber.Write(_writer, (ulong)_transactionWriter.Length);
        }
        _keptWriter.Clear();
        foreach (ref readonly var kept in Kept)
        {
            CompactNumber.Write(_keptWriter, kept.Id.Node.Number);
            CompactNumber.Write(_keptWriter, kept.Id.Incarnation);
            CompactNumber.Write(_keptWriter, kept.Id.Sequence);
            CompactNumber.Write(_keptWriter, kept.Status switch
            {
                KeptStatus.NotDone => 0,
                KeptStatus.OutcomeRemoved => 1,
                _ => (ulong)(kept.Outcome.Length + LengthOffset),
            });
            kept.Outcome.Span.CopyTo(_keptWriter.Take(kept.Outcome.Length));
        }
        CompactNumber.Write(_writer, (ulong)_keptWriter.Length);
        _keptWriter.Span.CopyTo(_writer.Take(_keptWriter.Length));
        var payload = Payload.GetValueOrDefault().Span;
        var memory = _blocks.Take(_writer.Length + _transactionWriter.Length + payload.Length);
        _writer.Span.CopyTo(memory.Span);
        _transactionWriter.Span.CopyTo(memory.Span[_writer.Length..]);
        payload.CopyTo(memory.Span[^payload.Length..]);
        return new Value(memory);
    }
}
