using Synod.Engine.Membership;

namespace Synod.Node.Strength;

/// <summary>
/// Decides what the silence of a member means to the one that is asked. The fault can be its own, so it calls another
/// member down only in the name of a majority (decision 0145).
/// </summary>
internal static class SilenceRules
{
    public const string Down = "down";
    public const string NoLink = "no_link";
    public const string CutOff = "cut_off";

    public const string CheckLink =
        "Check the network and the certificates between these members. Their logs have the reason.";

    /// <summary>Rewrites the weaknesses that call a member down.</summary>
    /// <param name="found">The weaknesses as the asked member sees them.</param>
    /// <param name="members">The members of the cluster.</param>
    /// <param name="asked">The member that is asked.</param>
    /// <param name="isHeardByPeer">Whether a member that the asked one hears still hears a silent voter.</param>
    public static List<Weakness> Explain(
        List<Weakness> found, IReadOnlyList<MemberEntry> members, string asked, Predicate<MemberEntry> isHeardByPeer)
    {
        var voters = members.Where(static member => member.IsVoter).ToList();
        var silent = voters.FindAll(voter => found.Exists(each => CallsDown(each, voter)));
        if (silent.Count > 0 && voters.Count - silent.Count <= voters.Count / 2)
        {
            var cutOff = new Weakness(
                found.Find(each => CallsDown(each, silent[0]))!.Stores, asked, CutOff,
                $"it hears no majority of the voters, because no answer comes from {string.Join(", ", silent)}",
                "Start the members that do not run, and check the network and the certificates between all. Stop none "
                + "that runs, because the others may serve without this one.");
            return [cutOff, .. found.Where(static each => each.Cause != Down)];
        }
        var running = silent.FindAll(isHeardByPeer);
        var problem = $"it has no connection to {asked}, although both run";
        return found.ConvertAll(each => running.Exists(voter => CallsDown(each, voter))
            ? each with { Cause = NoLink, Problem = problem, Remedy = CheckLink }
            : each);
    }

    private static bool CallsDown(Weakness weakness, MemberEntry member) =>
        weakness.Cause == Down && weakness.Member == member.ToString();
}
