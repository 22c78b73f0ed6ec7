using System.Globalization;

namespace Synod.Paxos;

/// <summary>
/// A ballot number (Lamport 1998, §2.1; "proposal number" in Lamport 2001, §2.2): totally ordered by round, then node,
/// then incarnation, and immutable. Two processes never share a ballot, because the cluster assigns node and
/// incarnation. One process never uses a ballot twice, because its own promise is durable before the first Prepare
/// leaves.
/// </summary>
/// <param name="Round">Grows with each attempt to lead; 0 only in <see cref="None"/>.</param>
/// <param name="Node">The owner: the only node that proposes under it.</param>
/// <param name="Incarnation">
/// The incarnation of that node's storage. The cluster assigns it; the first one is 1.
/// </param>
public readonly record struct Ballot(ulong Round, NodeId Node, uint Incarnation) : IComparable<Ballot>
{
    /// <summary>
    /// The highest round that is accepted from a peer. A higher one is refused, so that one bad message cannot use up
    /// the number space. 2^62 attempts at one per nanosecond take 146 years.
    /// </summary>
    public const ulong RoundMax = 1UL << 62;

    /// <summary>
    /// The most by which a peer's round may exceed the highest round that a replica knows. At one attempt to lead per
    /// second, correct peers need 136 years for such a difference. A faulty peer must exceed the known rounds a billion
    /// times to use up the number space, and an operator notices that first.
    /// </summary>
    public const ulong RoundLeapMax = 1UL << 32;

    /// <summary>Below every ballot that a proposer can use.</summary>
    public static Ballot None => default;

    /// <summary>True for <see cref="None"/>.</summary>
    public bool IsNone => Round == 0;

    /// <summary>The ballot of <paramref name="node"/> in the next round. It is above this one.</summary>
    /// <exception cref="InvariantViolatedException">The number space is used up.</exception>
    public Ballot NextFor(NodeId node, uint incarnation)
    {
        Check.That(Round < RoundMax);
        Check.That(node != NodeId.None && incarnation != 0);
        return new Ballot(Round + 1, node, incarnation);
    }

    /// <inheritdoc/>
    public int CompareTo(Ballot other)
    {
        var byRound = Round.CompareTo(other.Round);
        if (byRound != 0)
        {
            return byRound;
        }
        var byNode = Node.CompareTo(other.Node);
        return byNode != 0 ? byNode : Incarnation.CompareTo(other.Incarnation);
    }

    /// <summary>The higher of two.</summary>
    public static Ballot Max(Ballot left, Ballot right) => left >= right ? left : right;

    /// <summary>Total order.</summary>
    public static bool operator <(Ballot left, Ballot right) => left.CompareTo(right) < 0;

    /// <summary>Total order.</summary>
    public static bool operator >(Ballot left, Ballot right) => left.CompareTo(right) > 0;

    /// <summary>Total order.</summary>
    public static bool operator <=(Ballot left, Ballot right) => left.CompareTo(right) <= 0;

    /// <summary>Total order.</summary>
    public static bool operator >=(Ballot left, Ballot right) => left.CompareTo(right) >= 0;

    /// <inheritdoc/>
    public override string ToString() => IsNone
        ? "none"
        : string.Create(CultureInfo.InvariantCulture, $"{Round}.{Node.Number}.{Incarnation}");
}
