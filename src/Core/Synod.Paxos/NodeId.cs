using System.Globalization;

namespace Synod.Paxos;

/// <summary>The number of a member. It is unique in its cluster and never used again. 0 means "no node".</summary>
/// <param name="Number">1 and up for a member.</param>
public readonly record struct NodeId(uint Number) : IComparable<NodeId>
{
    /// <summary>No node. Sorts below every member.</summary>
    public static NodeId None => default;

    /// <inheritdoc/>
    public int CompareTo(NodeId other) => Number.CompareTo(other.Number);

    /// <inheritdoc/>
    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"n{Number}");

    /// <summary>Order by number.</summary>
    public static bool operator <(NodeId left, NodeId right) => left.Number < right.Number;

    /// <summary>Order by number.</summary>
    public static bool operator >(NodeId left, NodeId right) => left.Number > right.Number;

    /// <summary>Order by number.</summary>
    public static bool operator <=(NodeId left, NodeId right) => left.Number <= right.Number;

    /// <summary>Order by number.</summary>
    public static bool operator >=(NodeId left, NodeId right) => left.Number >= right.Number;
}
