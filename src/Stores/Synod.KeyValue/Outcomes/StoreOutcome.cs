using Synod.Contracts;
using Synod.Contracts.Messages;
using Synod.KeyValue.Reads;

namespace Synod.KeyValue.Outcomes;

/// <summary>The result of a command. It contains only copies, so it can be kept.</summary>
internal abstract class StoreOutcome(long revision) : Outcome
{
    /// <summary>The store's revision right after the command, or right after this operation of a transaction.</summary>
    public long Revision { get; } = revision;

    /// <summary>The keys of a large outcome as versions of the store; null in a small one.</summary>
    internal virtual OutcomeVersions? Versions => null;

    /// <summary>Reads what <see cref="ToBytes"/> wrote; null if the bytes make no sense.</summary>
    public static StoreOutcome? FromBytes(ReadOnlyMemory<byte> bytes)
    {
        var reader = new ByteReader(bytes);
        var outcome = OutcomeCodec.Read(ref reader);
        return reader.IsBad ? null : outcome;
    }

    /// <inheritdoc/>
    public sealed override ReadOnlyMemory<byte> ToBytes()
    {
        var bytes = new ByteWriter(64);
        OutcomeCodec.Write(bytes, this);
        return bytes.Memory;
    }
}

/// <summary>The command was refused and changed nothing, or its answer was too large.</summary>
internal sealed class ErrorOutcome(long revision, StoreError error) : StoreOutcome(revision)
{
    /// <summary>The reason.</summary>
    public StoreError Error { get; } = error;

    /// <summary>
    /// The outcome whose copies were too large, or null. Where it has <see cref="StoreOutcome.Versions"/>, only these
    /// are complete.
    /// </summary>
    internal StoreOutcome? Uncopied { get; init; }
}

/// <summary>Versions of the store. Without a hold, the numbers are valid only until the next command.</summary>
internal sealed record OutcomeVersions(uint[] Numbers, bool WithoutValues);

/// <summary>A put was executed.</summary>
internal sealed class PutOutcome(long revision, StoredKeyValue? previous) : StoreOutcome(revision)
{
    // One field for the copy or a Large, because every put allocates an outcome.
    private readonly object? _previous = previous;

    /// <summary>The previous version of the key, if it was requested and existed.</summary>
    public StoredKeyValue? Previous => _previous is Large large ? large.Copy : (StoredKeyValue?)_previous;

    internal OutcomeVersions? Named
    {
        get => (_previous as Large)?.Versions;
        init => _previous = value is null ? _previous : new Large(Previous, value);
    }

    internal override OutcomeVersions? Versions => Named;

    private sealed record Large(StoredKeyValue? Copy, OutcomeVersions Versions);
}

/// <summary>A deletion was executed.</summary>
internal sealed class DeleteOutcome(long revision, long deleted, IReadOnlyList<StoredKeyValue> previous)
    : StoreOutcome(revision)
{
    /// <summary>The number of deleted keys.</summary>
    public long Deleted { get; } = deleted;

    /// <summary>The deleted keys and values in key order, if they were requested.</summary>
    public IReadOnlyList<StoredKeyValue> Previous { get; } = previous;

    internal OutcomeVersions? Named { get; init; }

    internal override OutcomeVersions? Versions => Named;
}

/// <summary>A range read within a transaction was executed.</summary>
internal sealed class RangeOutcome(long revision, IReadOnlyList<StoredKeyValue> keyValues, long count, bool more)
    : StoreOutcome(revision)
{
    /// <summary>The keys found.</summary>
    public IReadOnlyList<StoredKeyValue> KeyValues { get; } = keyValues;

    /// <summary>The number of keys in the interval, regardless of limit and filters.</summary>
    public long Count { get; } = count;

    /// <summary>Whether there were more keys than the limit.</summary>
    public bool More { get; } = more;

    internal OutcomeVersions? Named { get; init; }

    internal override OutcomeVersions? Versions => Named;
}

/// <summary>A transaction was executed.</summary>
internal sealed class TxnOutcome(long revision, bool succeeded, IReadOnlyList<StoreOutcome> responses)
    : StoreOutcome(revision)
{
    /// <summary>Whether all comparisons held. Then the success list was executed, otherwise the failure list.</summary>
    public bool Succeeded { get; } = succeeded;

    /// <summary>One outcome for each operation of the executed list.</summary>
    public IReadOnlyList<StoreOutcome> Responses { get; } = responses;
}

/// <summary>A compaction was executed.</summary>
internal sealed class CompactOutcome(long revision) : StoreOutcome(revision);

/// <summary>Users or roles were changed.</summary>
internal sealed class AccessOutcome(long revision) : StoreOutcome(revision);
