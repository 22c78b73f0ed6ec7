namespace Synod.Objects;

/// <summary>Identifies a transaction before it is committed.</summary>
/// <param name="Owner">A random number of the process that has begun it.</param>
/// <param name="Number">Different for each transaction of the process.</param>
internal readonly record struct TransactionKey(ulong Owner, ulong Number) : IComparable<TransactionKey>
{
    /// <inheritdoc/>
    public int CompareTo(TransactionKey other) =>
        Owner != other.Owner ? Owner.CompareTo(other.Owner) : Number.CompareTo(other.Number);

    /// <summary>Compares two keys.</summary>
    public static bool operator <(TransactionKey left, TransactionKey right) => left.CompareTo(right) < 0;

    /// <summary>Compares two keys.</summary>
    public static bool operator >(TransactionKey left, TransactionKey right) => left.CompareTo(right) > 0;

    /// <summary>Compares two keys.</summary>
    public static bool operator <=(TransactionKey left, TransactionKey right) => left.CompareTo(right) <= 0;

    /// <summary>Compares two keys.</summary>
    public static bool operator >=(TransactionKey left, TransactionKey right) => left.CompareTo(right) >= 0;
}
