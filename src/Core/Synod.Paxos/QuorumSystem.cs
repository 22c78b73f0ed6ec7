using System.Globalization;

namespace Synod.Paxos;

/// <summary>
/// Decides which sets of acceptors are quorums of phase 1 and of phase 2. For safety, every phase-1 quorum must have a
/// member in common with every phase-2 quorum (Howard, Malkhi, Spiegelman 2016, "Flexible Paxos", §3). Two phase-2
/// quorums need not intersect.
/// </summary>
/// <remarks>
/// The factory methods throw if a phase-1 quorum and a phase-2 quorum do not intersect. The message names two such
/// quorums. Every set that contains a quorum is a quorum.
/// </remarks>
public abstract partial class QuorumSystem
{
    private protected QuorumSystem(int voters)
    {
        if (voters is < 1 or > MemberSet.MembersMax)
        {
            throw new ArgumentException(string.Create(CultureInfo.InvariantCulture,
                $"A configuration has 1 to {MemberSet.MembersMax} voters, not {voters}."));
        }
        Voters = voters;
    }

    /// <summary>The number of voters.</summary>
    public int Voters { get; }

    /// <summary>The fewest voters whose promises can complete phase 1.</summary>
    public abstract int Phase1Size { get; }

    /// <summary>The fewest voters whose acceptances can choose a value.</summary>
    public abstract int Phase2Size { get; }

    /// <summary>More than half of the voters, in both phases (Lamport 2001, §2.1).</summary>
    /// <param name="voters">The number of voters.</param>
    /// <exception cref="ArgumentException">No voters, or more than <see cref="MemberSet.MembersMax"/>.</exception>
    public static QuorumSystem Majority(int voters) => Flexible(voters, voters / 2 + 1, voters / 2 + 1);

    /// <summary>A fixed number of voters, which may differ between the phases ("Flexible Paxos", §3).</summary>
    /// <param name="voters">The number of voters.</param>
    /// <param name="phase1Size">How many promises complete phase 1.</param>
    /// <param name="phase2Size">How many acceptances choose a value.</param>
    /// <exception cref="ArgumentException">
    /// The sizes are out of range, or two quorums do not intersect; the message names them.
    /// </exception>
    public static QuorumSystem Flexible(int voters, int phase1Size, int phase2Size) =>
        new CountingQuorums(voters, phase1Size, phase2Size);

    /// <summary>Voters of different weight. A set is a quorum if the sum of its weights is high enough.</summary>
    /// <param name="weights">
    /// Each voter's weight by place, 0 to <see cref="WeightedQuorums.WeightMax"/>. A voter of weight 0 only learns.
    /// </param>
    /// <param name="phase1Weight">The weight of promises that completes phase 1.</param>
    /// <param name="phase2Weight">The weight of acceptances that chooses a value.</param>
    /// <exception cref="ArgumentException">
    /// A number is out of range, or two quorums do not intersect; the message names them.
    /// </exception>
    public static QuorumSystem Weighted(IReadOnlyList<int> weights, int phase1Weight, int phase2Weight) =>
        new WeightedQuorums(weights, phase1Weight, phase2Weight);

    /// <summary>
    /// Voters in a grid, numbered row by row. A complete row is a phase-1 quorum, a complete column a phase-2 quorum
    /// ("Flexible Paxos", §5.3). Both can be far smaller than a majority, and every row crosses every column.
    /// </summary>
    /// <exception cref="ArgumentException">No rows, no columns, or too many voters.</exception>
    public static QuorumSystem Grid(int rows, int columns)
    {
        if (rows < 1 || columns < 1 || rows > MemberSet.MembersMax / columns)
        {
            throw new ArgumentException(string.Create(CultureInfo.InvariantCulture,
                $"A grid of {rows} rows and {columns} columns does not hold 1 to {MemberSet.MembersMax} voters."));
        }
        var row = MemberSet.First(columns);
        var column = MemberSet.Empty;
        for (var i = 0; i < rows; i++)
        {
            column = column.With(i * columns);
        }
        return Listed(
            rows * columns,
            [.. Enumerable.Range(0, rows).Select(i => new MemberSet(row.Bits << (i * columns)))],
            [.. Enumerable.Range(0, columns).Select(i => new MemberSet(column.Bits << i))]);
    }

    /// <summary>The listed sets, and every set that contains one of them.</summary>
    /// <param name="voters">The number of voters.</param>
    /// <param name="phase1Quorums">Sets whose promises complete phase 1; at least one, none empty.</param>
    /// <param name="phase2Quorums">Sets whose acceptances choose a value; at least one, none empty.</param>
    /// <exception cref="ArgumentException">
    /// A list or a set is empty, a set names a place without a voter, or two sets do not intersect; the message names
    /// them.
    /// </exception>
    public static QuorumSystem Listed(
        int voters, IReadOnlyList<MemberSet> phase1Quorums, IReadOnlyList<MemberSet> phase2Quorums) =>
        new ListedQuorums(voters, phase1Quorums, phase2Quorums);

    /// <summary>Whether promises from <paramref name="set"/> complete phase 1.</summary>
    public abstract bool IsPhase1Quorum(MemberSet set);

    /// <summary>Whether acceptances from <paramref name="set"/> choose a value.</summary>
    public abstract bool IsPhase2Quorum(MemberSet set);

    /// <summary>
    /// Whether every phase-1 quorum has a member in <paramref name="set"/>. Then no proposer can complete phase 1 of a
    /// higher ballot without a promise from a member of the set. A linearizable read needs this.
    /// </summary>
    public bool MeetsEveryPhase1Quorum(MemberSet set) =>
        // A quorum without a member of the set is a part of the complement, so the complement is then a quorum too.
        !IsPhase1Quorum(set.ComplementIn(MemberSet.First(Voters)));

    /// <summary>The error for a system in which these two quorums do not intersect.</summary>
    private protected ArgumentException Missing(MemberSet phase1, MemberSet phase2, string advice) =>
        new(string.Create(CultureInfo.InvariantCulture,
            $"Phase-1 quorum {phase1} and phase-2 quorum {phase2} of {Voters} voters (counted from 0) miss each other: "
            + $"two values could be chosen.{advice}"));
}
