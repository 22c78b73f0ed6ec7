using Synod.Protocol.Etcd;
using Synod.Server.CommandLine;

namespace Synod.Server.Setup;

/// <summary>
/// Changes the members of a plan. The cluster has the list, and the operator only adds requests. So an old
/// copy of the folder can neither remove a new member nor bring back a removed one.
/// </summary>
internal static class MemberChanges
{
    /// <summary>A request ends the opposite one for the same member.</summary>
    /// <exception cref="UserErrorException">A name is unknown, or taken.</exception>
    public static ClusterPlan Wishing(ClusterPlan plan, IEnumerable<PlannedMember> added, IEnumerable<string> removed)
    {
        List<string> names = [.. removed];
        // A new member that the cluster does not have yet can get another host.
        var cancelled = plan.Adding.Except(plan.Members).Where(each => names.Contains(each.Name)).ToList();
        var next = Apply(
            plan with { Adding = [.. plan.Adding.Except(cancelled)] }, added,
            [.. names.Except(cancelled.Select(static each => each.Name))]);
        // Without its new member, the rest of a replacement would shrink the cluster.
        if (plan.Adding.Except(next.Adding).Any()
            && SizeOf(next) < Math.Min(SizeOf(plan), plan.Members.Except(plan.Adding).Count())
            && next.Members.FirstOrDefault(each => next.Removing.Except(names).Contains(each.Name)) is { } leaving)
        {
            throw new UserErrorException(
            [
                $"{leaving.Name} would leave without a replacement. To keep it, also write --add {leaving}. To shrink "
                + $"the cluster, also write --remove {leaving.Name}",
            ]);
        }
        return next;
    }

    /// <summary>Before the founding, a founder that is removed and added again only gets another host.</summary>
    public static ClusterPlan BeforeFounding(ClusterPlan plan, List<PlannedMember> added, List<string> removed)
    {
        var moved = added.FindAll(
            member => removed.Contains(member.Name) && plan.Members.Any(each => each.Name == member.Name));
        return Wishing(
            plan with { Members = [.. plan.Members.Select(old => moved.Find(each => each.Name == old.Name) ?? old)] },
            added, removed.Except(moved.Select(static each => each.Name)));
    }

    /// <summary>A member that another tool has added can lack a name or TLS. It gets no new folder.</summary>
    public static ClusterPlan Following(ClusterPlan plan, IEnumerable<Member> cluster)
    {
        List<PlannedMember> members = [];
        HashSet<string> learners = [];
        foreach (var member in cluster)
        {
            if (ClusterFolder.IsName(member.Name) && member.PeerURLs[0].StartsWith("https:", StringComparison.Ordinal))
            {
                members.Add(PlannedMember.Parse($"{member.Name}={member.PeerURLs[0]}"));
            }
            else
            {
                // It is still a member, so a deployment must not disable it, or revoke its key.
                members.AddRange(plan.Members.Where(each => each.Name == member.Name));
            }
            if (member.IsLearner)
            {
                learners.Add(member.Name);
            }
        }
        var names = members.Select(static member => member.Name).ToHashSet();
        return plan with
        {
            // The order stays, because a new one would change the files of every member.
            Members = [.. plan.Members.Intersect(members).Union(members)],
            Adding = [.. plan.Adding.Where(each => !names.Contains(each.Name) || learners.Contains(each.Name))],
            Removing = [.. plan.Removing.Where(names.Contains)],
            Retired = [.. plan.Retired.Union(plan.Members).Where(each => !names.Contains(each.Name))],
        };
    }

    private static int SizeOf(ClusterPlan plan) =>
        plan.Members.Union(plan.Adding).Count(each => !plan.Removing.Contains(each.Name));

    private static ClusterPlan Apply(ClusterPlan plan, IEnumerable<PlannedMember> added, List<string> removed)
    {
        foreach (var member in added)
        {
            if (plan.Members.Union(plan.Adding).FirstOrDefault(each => Collide(each, member)) is { } other)
            {
                throw new UserErrorException(
                    [$"{member} needs another name and address than {other}. A lost disk needs only a deployment"]);
            }
            plan = plan.Members.Contains(member)
                ? plan with { Removing = [.. plan.Removing.Except([member.Name])] }
                : plan with { Adding = [.. plan.Adding.Union([member])] };
        }
        foreach (var name in removed)
        {
            var isMember = plan.Members.Any(each => each.Name == name);
            if (!isMember && !plan.Adding.Any(each => each.Name == name))
            {
                throw new UserErrorException([$"--remove: the folder has no member {name}"]);
            }
            plan = plan with
            {
                Adding = [.. plan.Adding.Where(each => each.Name != name)],
                Removing = isMember ? [.. plan.Removing.Union([name])] : plan.Removing,
            };
        }
        return SizeOf(plan) > 0 ? plan : throw new UserErrorException(["--remove: a cluster needs a member"]);
    }

    private static bool Collide(PlannedMember one, PlannedMember other) =>
        one != other
        && (one.Name.Equals(other.Name, StringComparison.OrdinalIgnoreCase) || one.PeerUrl == other.PeerUrl);
}
