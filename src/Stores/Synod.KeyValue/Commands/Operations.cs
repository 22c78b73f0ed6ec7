using Synod.KeyValue.Reads;

namespace Synod.KeyValue.Commands;

/// <summary>A put.</summary>
internal readonly ref struct PutOperation
{
    /// <summary>The key.</summary>
    public ReadOnlySpan<byte> Key { get; init; }

    /// <summary>The value.</summary>
    public ReadOnlySpan<byte> Value { get; init; }

    /// <summary>The lease to attach the key to, or 0.</summary>
    public long Lease { get; init; }

    /// <summary>Whether the outcome has the previous version of the key.</summary>
    public bool WantPrevious { get; init; }

    /// <summary>Keeps the current value.</summary>
    public bool KeepValue { get; init; }

    /// <summary>Keeps the current lease.</summary>
    public bool KeepLease { get; init; }
}

/// <summary>A deletion of all keys in an interval.</summary>
internal readonly ref struct DeleteOperation
{
    /// <summary>The first key.</summary>
    public ReadOnlySpan<byte> Key { get; init; }

    /// <summary>The range end, as described for <see cref="KeyInterval"/>.</summary>
    public ReadOnlySpan<byte> RangeEnd { get; init; }

    /// <summary>Whether the outcome has the deleted keys and values.</summary>
    public bool WantPrevious { get; init; }
}

/// <summary>A new lease.</summary>
/// <param name="Id">The id; not 0.</param>
/// <param name="TtlSeconds">The time to live after the grant and after each renewal, in seconds.</param>
internal readonly record struct LeaseGrant(long Id, long TtlSeconds);

/// <summary>The lengths of the three lists of a transaction, in the order in which the lists are written.</summary>
/// <param name="Comparisons">The number of comparisons.</param>
/// <param name="Success">The number of operations to execute if all comparisons hold.</param>
/// <param name="Failure">The number of operations to execute if a comparison does not hold.</param>
internal readonly record struct TxnShape(int Comparisons, int Success, int Failure)
{
    /// <summary>The number that counts against the limit: the length of the longest list.</summary>
    public int Operations => Math.Max(Comparisons, Math.Max(Success, Failure));
}

/// <summary>The required relation between the store's data and the operand of a comparison.</summary>
internal enum ComparisonResult : byte
{
    /// <summary>The store's data equals the operand.</summary>
    Equal = 0,

    /// <summary>The store's data is greater than the operand.</summary>
    Greater = 1,

    /// <summary>The store's data is less than the operand.</summary>
    Less = 2,

    /// <summary>The store's data differs from the operand.</summary>
    NotEqual = 3,
}

/// <summary>The property of a key that is compared.</summary>
internal enum ComparisonTarget : byte
{
    /// <summary>The number of puts since the key was created.</summary>
    Version = 0,

    /// <summary>The revision at which the key was created.</summary>
    CreateRevision = 1,

    /// <summary>The revision of the last put.</summary>
    ModRevision = 2,

    /// <summary>The value.</summary>
    Value = 3,

    /// <summary>The lease.</summary>
    Lease = 4,
}

/// <summary>A comparison. It holds if every key of the interval has the required relation to the operand.</summary>
internal readonly ref struct Comparison
{
    /// <summary>The first key.</summary>
    public ReadOnlySpan<byte> Key { get; init; }

    /// <summary>The range end, as described for <see cref="KeyInterval"/>.</summary>
    public ReadOnlySpan<byte> RangeEnd { get; init; }

    /// <summary>The property that is compared.</summary>
    public ComparisonTarget Target { get; init; }

    /// <summary>The required relation.</summary>
    public ComparisonResult Result { get; init; }

    /// <summary>The operand, for <see cref="ComparisonTarget.Value"/>.</summary>
    public ReadOnlySpan<byte> Value { get; init; }

    /// <summary>The operand, for all other targets.</summary>
    public long Number { get; init; }
}
