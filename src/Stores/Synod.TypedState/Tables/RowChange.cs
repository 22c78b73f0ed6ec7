namespace Synod.Contracts.Typed;

/// <summary>What has happened to a row of a watched table or range.</summary>
public enum RowChangeKind
{
    /// <summary>The row is in the first state, is new, or has moved into the range of an index.</summary>
    Added,

    /// <summary>A command has written the row.</summary>
    Changed,

    /// <summary>The row is removed, has expired, or has left the range of an index.</summary>
    Removed,
}

/// <summary>A change of one row.</summary>
/// <typeparam name="T">The type of the rows.</typeparam>
/// <param name="Kind">What has happened.</param>
/// <param name="Key">The key of the row.</param>
/// <param name="Old">The value before; the default for an added row.</param>
/// <param name="New">The value afterwards; the default for a removed row.</param>
public readonly record struct RowChange<T>(RowChangeKind Kind, string Key, T? Old, T? New);
