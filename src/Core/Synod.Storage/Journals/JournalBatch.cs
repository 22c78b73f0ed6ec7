using Synod.Paxos;
using Synod.Storage.Format;

namespace Synod.Storage.Journals;

/// <summary>
/// Records that are persisted together, in a reusable buffer. The core fills the batch and posts it. Then the batch
/// belongs to the journal, until it returns through <see cref="JournalMailboxes.Spent"/>. The core numbers the records.
/// The numbers are consecutive from 1, across batches and restarts; the journal verifies that.
/// </summary>
internal sealed class JournalBatch
{
    private const int StartBytes = 4096;

    private readonly int _bytesMax;
    private readonly int _gatheredBytesMax;
    private readonly int _carryBytesMax;
    private byte[] _bytes;
    private byte[] _carry = [];
    private int _carryLength = -1;
    private int _begun = -1;

    /// <summary>An empty batch with the limits of <paramref name="options"/>.</summary>
    public JournalBatch(JournalOptions options)
    {
        _bytesMax = options.BatchBytesMax;
        _gatheredBytesMax = Math.Min(options.GatheredBytesMax, options.BatchBytesMax);
        _carryBytesMax = options.CarryBytesMax;
        _bytes = new byte[Math.Min(StartBytes, _bytesMax)];
    }

    /// <summary>The number of records in the batch.</summary>
    public int Count { get; private set; }

    /// <summary>The size of the records on disk, headers included.</summary>
    public int SizeInBytes { get; private set; }

    /// <summary>The number of the first record; 0 if the batch is empty.</summary>
    public ulong FirstNumber { get; private set; }

    /// <summary>The number of the last record; 0 if the batch is empty.</summary>
    public ulong LastNumber { get; private set; }

    internal ReadOnlySpan<byte> Bytes => _bytes.AsSpan(0, SizeInBytes);

    internal bool HasCarry => _carryLength >= 0;

    internal uint TrimGroup { get; private set; }

    internal ulong TrimmedUpTo { get; private set; }

    internal ReadOnlySpan<byte> Carry => _carry.AsSpan(0, _carryLength);

    /// <summary>
    /// Whether another record with a payload of this length fits. If not, it belongs into another batch.
    /// </summary>
    public bool Fits(int payloadBytes) =>
        (long)SizeInBytes + RecordFormat.SizeOf(payloadBytes) <= (Count == 0 ? _bytesMax : _gatheredBytesMax);

    /// <summary>Adds a record.</summary>
    /// <param name="number">The number of the record, one more than the previous one.</param>
    /// <param name="group">The group of the node.</param>
    /// <param name="stream">The stream of the group.</param>
    /// <param name="configuration">The number of the configuration.</param>
    /// <param name="key">The key for reading the record back later (a slot), or 0.</param>
    /// <param name="payload">Opaque bytes; they are copied.</param>
    public void Add(ulong number, uint group, byte stream, ulong configuration, ulong key, ReadOnlySpan<byte> payload)
    {
        payload.CopyTo(Begin(number, group, stream, configuration, key, payload.Length));
        End(payload.Length);
    }

    /// <summary>
    /// Starts a record whose payload the caller writes in place. The caller must then call <see cref="End"/>. The
    /// parameters are those of <see cref="Add"/>.
    /// </summary>
    /// <returns>Memory for <paramref name="payloadBytesMax"/> bytes with undefined content.</returns>
    public Span<byte> Begin(
        ulong number, uint group, byte stream, ulong configuration, ulong key, int payloadBytesMax)
    {
        Check.That(_begun < 0 && Fits(payloadBytesMax));
        Check.That(key <= PositionIndex.KeyMax);
        Check.That(number > 0 && (Count == 0 || number == LastNumber + 1));
        Reserve(SizeInBytes + RecordFormat.SizeOf(payloadBytesMax));
        var header = new RecordHeader(
            payloadBytesMax, 0, number, configuration, key, 0, group, RecordKind.Host, stream, RecordFlags.None, 0);
        RecordFormat.Prepare(_bytes.AsSpan(SizeInBytes), header);
        _begun = payloadBytesMax;
        FirstNumber = Count == 0 ? number : FirstNumber;
        LastNumber = number;
        return _bytes.AsSpan(SizeInBytes + RecordFormat.HeaderBytes, payloadBytesMax);
    }

    /// <summary>Ends the record that <see cref="Begin"/> started, with the actual length of its payload.</summary>
    public void End(int payloadBytes)
    {
        Check.That(payloadBytes >= 0 && payloadBytes <= _begun);
        RecordFormat.SetLength(_bytes.AsSpan(SizeInBytes), payloadBytes);
        SizeInBytes += RecordFormat.SizeOf(payloadBytes);
        Count++;
        _begun = -1;
    }

    /// <summary>
    /// Sets the carry for the next segment: the state after the records of this batch. It is necessary in every batch
    /// whose records change the carry. The journal keeps the latest one.
    /// </summary>
    public void SetCarry(ReadOnlySpan<byte> carry)
    {
        Check.That(carry.Length <= _carryBytesMax);
        if (_carry.Length < carry.Length)
        {
            _carry = new byte[carry.Length];
        }
        carry.CopyTo(_carry);
        _carryLength = carry.Length;
    }

    /// <summary>
    /// Allows the journal to delete all records of the group with keys up to <paramref name="upToKey"/>. The host must
    /// have stored their effects durably elsewhere, such as in a snapshot. The carry of this batch replaces the
    /// deleted segments, so it must contain the promises that were in them.
    /// </summary>
    public void Trim(uint group, ulong upToKey)
    {
        Check.That(HasCarry && upToKey <= PositionIndex.KeyMax);
        TrimGroup = group;
        TrimmedUpTo = upToKey;
    }

    /// <summary>Removes all records, so that the batch can be reused.</summary>
    public void Clear()
    {
        Count = 0;
        SizeInBytes = 0;
        FirstNumber = 0;
        LastNumber = 0;
        TrimmedUpTo = 0;
        _carryLength = -1;
        _begun = -1;
        if (_bytes.Length > _gatheredBytesMax)
        {
            _bytes = new byte[StartBytes]; // The large buffer was for a single large record.
        }
    }

    private void Reserve(int bytes)
    {
        if (_bytes.Length < bytes)
        {
            Array.Resize(ref _bytes, (int)Math.Min(_bytesMax, Math.Max(bytes, 2L * _bytes.Length)));
        }
    }
}
