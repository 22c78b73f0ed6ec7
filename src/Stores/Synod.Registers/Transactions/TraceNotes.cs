using Synod.Paxos;

namespace Synod.Registers.Transactions;

/// <summary>
/// The registers in which this node's acceptor has held an intent or a commit record since it last reported them to a
/// <see cref="Requests.TransactionTrace"/>.
/// </summary>
internal sealed class TraceNotes(Ballot trace, Ballot id)
{
    private const int BytesMax = 8 << 20;
    private const int BytesPerKey = 80;
    private const int ReportBytesMax = 128 << 10;

    private readonly SortedSet<ReadOnlyMemory<byte>> _keys = new(TransactionExchange.KeyOrder);
    private List<ReadOnlyMemory<byte>> _reported = [];
    private int _bytes;

    public Ballot Trace => trace;

    public Ballot Id => id;

    /// <summary>The number of the last report.</summary>
    public ulong Reports { get; private set; }

    public Instant AskedAt { get; set; }

    public bool IsFull => _bytes > BytesMax;

    public void Add(ReadOnlyMemory<byte> key) => _bytes += _keys.Add(key) ? key.Length + BytesPerKey : 0;

    /// <param name="arrived">The last report that the trace has. The keys of a lost one are reported again.</param>
    /// <param name="exchange">Tells which registers are still in a transaction. They stay in the notes.</param>
    public List<ReadOnlyMemory<byte>> Report(ulong arrived, TransactionExchange exchange)
    {
        if (arrived != Reports)
        {
            _reported.ForEach(Add);
        }
        (_reported, Reports) = ([], Reports + 1);
        for (var bytes = 0; bytes < ReportBytesMax && _keys.Count > 0; bytes += _reported[^1].Length + sizeof(uint))
        {
            _reported.Add(_keys.Min);
            _bytes -= _keys.Min.Length + BytesPerKey;
            _keys.Remove(_keys.Min);
        }
        _reported.FindAll(key => !exchange.StateOf(key.Span).IsEmpty).ForEach(Add);
        return _reported;
    }
}
