using Synod.Engine.Proofs;
using Synod.Paxos;

namespace Synod.Engine.Leaders;

/// <summary>What a verdict shows of one voter in one store.</summary>
/// <param name="Voters">
/// The voters, itself included, that have proved their own steps, and the links to it and back. It is 0 without a
/// proof of its own steps.
/// </param>
/// <param name="IsMajority">Whether they are a majority.</param>
/// <param name="IsQuick">Whether those of them with quick steps are a majority.</param>
/// <param name="Blocked">The voters to which, or from which, only heartbeats pass.</param>
/// <param name="HasCaughtUp">Whether its copy has all acknowledged writes, and room for more.</param>
internal readonly record struct Reach(int Voters, bool IsMajority, bool IsQuick, int Blocked, bool HasCaughtUp)
{
    /// <summary>Whether it has answered, and misses a step. Without an answer, its line is the likely cause.</summary>
    public bool LacksOwnStep { get; init; }

    /// <summary>Without a verdict, all voters are equal, and nothing counts against them.</summary>
    private static Reach Unknown => new(Voters: 0, IsMajority: true, IsQuick: true, Blocked: 0, HasCaughtUp: true);

    public static Reach Of(NodeId member, MemberVerdict? verdict, IReadOnlyList<NodeId> voters, uint store)
    {
        if (verdict is null)
        {
            return Unknown;
        }
        var reached = voters.Where(voter => HasOwnSteps(member) && HasOwnSteps(voter))
            .Where(voter => Carries(member, voter) && Carries(voter, member)).ToList();
        return new Reach(
            reached.Count,
            IsMajority: reached.Count > voters.Count / 2,
            IsQuick: reached.Count(voter => !verdict.CopyOf(voter, store)!.IsSlow) > voters.Count / 2,
            Blocked: voters.Count(voter => IsBlocked(member, voter) || IsBlocked(voter, member)),
            HasCaughtUp: verdict.CopyOf(member, store) is { TakesWrites: true })
        {
            LacksOwnStep = verdict.CopyOf(member, store) is { HasOwnSteps: false },
        };

        bool HasOwnSteps(NodeId voter) => verdict.CopyOf(voter, store) is { HasOwnSteps: true };

        // A backlog that grows slowly lets probes pass for a long time. So while writes wait, a link must be quick.
        bool Carries(NodeId from, NodeId to) =>
            verdict.Waiting.Count > 0 ? verdict.CarriesQuickly(from, to) : verdict.Carries(from, to);

        bool IsBlocked(NodeId from, NodeId to) => verdict.Of(to)?.From(from) == LinkResult.Blocked;
    }
}
