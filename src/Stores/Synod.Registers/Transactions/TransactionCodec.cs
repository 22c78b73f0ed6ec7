using Synod.Contracts.Messages;
using Synod.Paxos;
using Synod.Paxos.Transactions;

namespace Synod.Registers.Transactions;

/// <summary>The answer of a register to a step.</summary>
/// <param name="Answer">The answer.</param>
/// <param name="HasStaged">Whether a Lock has staged a write.</param>
/// <param name="NextVersion">After a Lock: the version that a write of the transaction gives to the register.</param>
/// <param name="Data">
/// After a Lock: the outcome of its change. After a Release: the keys of the commit record. After an Inspect: the
/// staged payload.
/// </param>
internal readonly record struct StepReply(
    StepAnswer Answer, bool HasStaged = false, ulong NextVersion = 0, ReadOnlyMemory<byte> Data = default);

/// <summary>
/// The bytes of intents, commit records, steps and their replies. They are stored, and sent to peers.
/// </summary>
internal static class TransactionCodec
{
    private const int FieldBytes = 48;

    /// <summary>Beside the kind of a step: its node repeats it while the register is busy.</summary>
    private const byte WaitsFlag = 0x80;

    public static void Write(ByteWriter writer, in TransactionState state)
    {
        writer.U8(state.Intent is null ? (byte)0 : (byte)1);
        if (state.Intent is { } intent)
        {
            Write(writer, intent);
        }
        foreach (ref readonly var record in state.Records)
        {
            writer.Ballot(record.Transaction);
            writer.Bytes(record.Keys.Span);
        }
    }

    public static bool TryRead(ReadOnlyMemory<byte> bytes, out TransactionState state)
    {
        var reader = new ByteReader(bytes);
        var intent = reader.Flag() ? ReadIntent(ref reader) : default(Intent?);
        CommitRecord[] records = [];
        while (!reader.IsAtEnd && records.Length < TransactionState.RecordsMax)
        {
            records = [.. records, new CommitRecord(ReadId(ref reader), new Value(reader.Bytes()))];
        }
        state = new TransactionState(intent, records);
        return !reader.IsBad && reader.IsAtEnd && (intent?.Write is not { } write || TryRead(write, out _, out _));
    }

    /// <summary>
    /// A Lock carries a change for the change function as its data. The register turns it into the write.
    /// </summary>
    public static ReadOnlyMemory<byte> Encode(in TransactionStep step, bool waits)
    {
        var writer = new ByteWriter(FieldBytes + (step.Primary?.Length ?? 0) + (step.Data?.Length ?? 0));
        writer.U8((byte)((byte)step.Kind | (waits ? WaitsFlag : 0)));
        Write(writer, new Intent(step.Transaction, step.Primary, step.Data));
        return writer.Memory;
    }

    public static bool Waits(ReadOnlySpan<byte> step) => (step[0] & WaitsFlag) != 0;

    public static bool TryRead(ReadOnlyMemory<byte> bytes, out TransactionStep step)
    {
        var reader = new ByteReader(bytes);
        var (kind, (transaction, primary, data)) = ((StepKind)(reader.U8() & ~WaitsFlag), ReadIntent(ref reader));
        step = new TransactionStep(kind, transaction, primary, data);
        return !reader.IsBad && reader.IsAtEnd && kind is >= StepKind.Lock and <= StepKind.Inspect
            && (kind != StepKind.Stage || (data is { } write && TryRead(write, out _, out _)));
    }

    public static ReadOnlyMemory<byte> Encode(in StepReply reply)
    {
        var writer = new ByteWriter(2 + sizeof(ulong) + reply.Data.Length);
        writer.U8((byte)reply.Answer);
        if (reply != default)
        {
            writer.U8(reply.HasStaged ? (byte)1 : (byte)0);
            writer.U64(reply.NextVersion);
            reply.Data.Span.CopyTo(writer.Take(reply.Data.Length));
        }
        return writer.Memory;
    }

    /// <summary>A malformed reply counts as none.</summary>
    public static StepReply ReadReply(ReadOnlyMemory<byte> bytes)
    {
        var reader = new ByteReader(bytes);
        var answer = (StepAnswer)reader.U8();
        var reply = reader.IsAtEnd
            ? new StepReply(answer) : new StepReply(answer, reader.Flag(), reader.U64(), bytes[reader.Position..]);
        return reader.IsBad || answer > StepAnswer.Unknown ? new StepReply(StepAnswer.Unknown) : reply;
    }

    /// <summary>The outcome of a blocked change.</summary>
    public static ReadOnlyMemory<byte> Encode(in Intent obstacle)
    {
        var writer = new ByteWriter(FieldBytes + (obstacle.Primary?.Length ?? 0));
        Write(writer, obstacle);
        return writer.Memory;
    }

    public static Intent? ReadObstacle(ReadOnlyMemory<byte> bytes)
    {
        var reader = new ByteReader(bytes);
        var obstacle = ReadIntent(ref reader);
        return reader.IsBad ? null : obstacle;
    }

    /// <summary>A staged write. It has its version already, because the outcome of the change can contain it.</summary>
    public static Value Encode(in ChangeResult result, ulong version)
    {
        var writer = new ByteWriter(FieldBytes + (result.Payload?.Length ?? 0));
        writer.U64(version);
        writer.U8((byte)result.Expiry);
        writer.I64(result.TimeToLive.Ticks);
        Write(writer, result.Payload is { } payload ? new Value(payload) : default(Value?));
        return new Value(writer.Memory);
    }

    public static bool TryRead(Value write, out ChangeResult result, out ulong version)
    {
        var reader = new ByteReader(write.Bytes);
        version = reader.U64();
        result = new ChangeResult
        {
            Writes = true,
            Expiry = (ExpiryChange)reader.U8(),
            TimeToLive = new TimeSpan(reader.I64()),
            Payload = ReadOptional(ref reader)?.Bytes,
        };
        return !reader.IsBad && reader.IsAtEnd && result.Expiry <= ExpiryChange.Set;
    }

    /// <summary>Encodes keys in parts of limited length. Each part has at least one key.</summary>
    public static List<Value> EncodeKeys(IEnumerable<ReadOnlyMemory<byte>> keys, int partBytesMax)
    {
        var parts = new List<ByteWriter>(1);
        foreach (var key in keys)
        {
            if (parts.Count == 0 || parts[^1].Length + sizeof(uint) + key.Length > partBytesMax)
            {
                parts.Add(new ByteWriter(sizeof(uint) + key.Length));
            }
            parts[^1].Bytes(key.Span);
        }
        return parts.ConvertAll(static part => new Value(part.Memory));
    }

    /// <summary>
    /// A commit record that names the registers of <see cref="KeyLists"/>. It begins with the empty key. No other
    /// record has that key, because it is always the primary.
    /// </summary>
    public static Value EncodeLists(IEnumerable<ReadOnlyMemory<byte>> registers) =>
        EncodeKeys(registers.Prepend(default), int.MaxValue)[0];

    /// <summary>The keys of a commit record or a list; null if they are malformed.</summary>
    public static List<ReadOnlyMemory<byte>>? ReadKeys(ReadOnlyMemory<byte> bytes, out bool areLists)
    {
        var reader = new ByteReader(bytes);
        var keys = new List<ReadOnlyMemory<byte>>();
        while (!reader.IsAtEnd)
        {
            keys.Add(reader.Bytes());
        }
        areLists = keys is [{ IsEmpty: true }, ..];
        return reader.IsBad ? null : areLists ? keys[1..] : keys;
    }

    private static void Write(ByteWriter writer, in Intent intent)
    {
        writer.Ballot(intent.Transaction);
        Write(writer, intent.Primary);
        Write(writer, intent.Write);
    }

    private static Intent ReadIntent(ref ByteReader reader) =>
        new(ReadId(ref reader), ReadOptional(ref reader), ReadOptional(ref reader));

    private static Ballot ReadId(ref ByteReader reader)
    {
        var id = reader.Ballot();
        if (id.IsNone)
        {
            reader.Bad();
        }
        return id;
    }

    private static void Write(ByteWriter writer, Value? value)
    {
        writer.U8(value is null ? (byte)0 : (byte)1);
        if (value is { } present)
        {
            writer.Bytes(present.Span);
        }
    }

    private static Value? ReadOptional(ref ByteReader reader) =>
        reader.Flag() ? new Value(reader.Bytes()) : default(Value?);
}
