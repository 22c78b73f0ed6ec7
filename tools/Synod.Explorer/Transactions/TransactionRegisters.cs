using Synod.Paxos;
using Synod.Paxos.Transactions;

namespace Synod.Explorer.Transactions;

/// <summary>
/// The chosen values of the registers. Each step is atomic, as CASPaxos makes it. The content of a register has one bit
/// for each transaction that has written it. The registers for lists of keys follow the others.
/// </summary>
internal sealed class TransactionRegisters
{
    private static readonly Value[] s_numbers =
        [.. Enumerable.Range(0, 256).Select(static number => new Value((byte[])[(byte)number]))];

    private readonly TransactionWorldOptions _options;

    /// <summary>By transaction and register: the content that its Lock has found.</summary>
    private readonly byte[] _found;
    private byte _committed;

    public TransactionRegisters(TransactionWorldOptions options)
    {
        var (count, keys) = (options.Transactions.Length, options.Transactions.Max(static keys => keys[^1]) - 'a' + 1);
        _options = options;
        Keys = Array.ConvertAll(options.Transactions, static letters => letters.Select(static k => k - 'a').ToArray());
        Used = [.. Keys.Select((own, t) => options.HasLists ? [.. own, keys + t] : own)];
        Names = [.. Enumerable.Range(0, keys).Select(static r => $"{(char)('a' + r)}"),
            .. Enumerable.Range(1, options.HasLists ? count : 0).Select(static t => $"l{t}")];
        (States, Contents, _found) = (new TransactionState[Count], new byte[Count], new byte[count * Count]);
    }

    public int Count => Names.Length;

    public string[] Names { get; }

    /// <summary>By transaction: the registers that it writes.</summary>
    public int[][] Keys { get; }

    /// <summary>By transaction: the same, and then the register of its list.</summary>
    public int[][] Used { get; }

    public TransactionState[] States { get; }

    public byte[] Contents { get; }

    public static Ballot IdOf(int t) => new((ulong)t + 1, new NodeId(1), 1);

    public static Value ValueOf(int number) => s_numbers[number];

    public bool HasCommitted(int t) => (_committed & (1 << t)) != 0;

    public int FoundBy(int t, int r) => _found[(t * Count) + r];

    /// <summary>The content with the write of a transaction that has committed.</summary>
    public int TrueContentOf(int r) =>
        States[r].Intent is { Write: { } write } intent && HasCommitted((int)intent.Transaction.Round - 1)
            ? write.Span[0] : Contents[r];

    public StepAnswer Step(StepKind kind, int t, int r)
    {
        var answer = _options.Rule(States[r], StepOf(kind, t, r), out States[r], out var write);
        if (answer == StepAnswer.Done && kind == StepKind.Lock)
        {
            _found[(t * Count) + r] = Contents[r];
        }
        _committed |= (byte)(answer == StepAnswer.Done && kind == StepKind.Commit ? 1 << t : 0);
        Contents[r] = write is { } content ? content.Span[0] : Contents[r];
        return answer;
    }

    public string Describe(StepKind kind, int t, int r) =>
        $"{kind} t{t + 1}: {_options.Rule(States[r], StepOf(kind, t, r), out _, out var write)}"
            + (write is null ? "" : ", the content changes");

    public void Reset()
    {
        Array.Clear(States);
        Array.Clear(Contents);
        Array.Clear(_found);
        _committed = 0;
    }

    public void Write(StateWriter writer)
    {
        writer.WriteByte(_committed);
        writer.WriteBytes(Contents);
        writer.WriteBytes(_found);
        foreach (var state in States)
        {
            writer.WriteByte((byte)(state.Intent?.Transaction.Round ?? 0));
            writer.Write(state.Intent?.Write);
            writer.WriteBytes(Array.ConvertAll(state.Records.ToArray(), static each => (byte)each.Transaction.Round));
        }
    }

    public void Read(ref StateReader reader)
    {
        _committed = reader.ReadByte();
        reader.ReadBytes().CopyTo(Contents);
        reader.ReadBytes().CopyTo(_found);
        for (var r = 0; r < Count; r++)
        {
            var (t, write) = (reader.ReadByte() - 1, reader.ReadOptionalValue());
            write = write is { } bytes ? ValueOf(bytes.Span[0]) : default(Value?);
            States[r] = new TransactionState(
                t < 0 ? null : new Intent(IdOf(t), PrimaryOf(t, r), write),
                Array.ConvertAll(reader.ReadBytes().ToArray(), static id => new CommitRecord(IdOf(id - 1), default)));
        }
    }

    private Value? PrimaryOf(int t, int r) => Keys[t][0] == r ? default(Value?) : ValueOf(Keys[t][0]);

    private TransactionStep StepOf(StepKind kind, int t, int r) => new(kind, IdOf(t), PrimaryOf(t, r), kind switch
    {
        StepKind.Lock when !_options.StagesLater && r <= Keys[t][^1] => ValueOf(Contents[r] | (1 << t)),
        StepKind.Stage => ValueOf(FoundBy(t, r) | (1 << t)),
        StepKind.Commit when Keys[t].Length > 1 => default(Value),
        _ => default(Value?),
    });
}
