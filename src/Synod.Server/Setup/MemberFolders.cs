using Synod.Protocol.Etcd;

namespace Synod.Server.Setup;

/// <summary>Lets the operator's folder follow the changes of <c>synod member</c>.</summary>
internal sealed class MemberFolders(ClusterFolder folder, TextWriter output)
{
    /// <summary>Refuses a new member or address that could get no folder.</summary>
    public void Check(IEnumerable<Member> members, string name, string peerUrl)
    {
        var plan = PlanOf(members.Where(member => member.Name != name));
        folder.Check(plan with { Members = [.. plan.Members, PlannedMember.Parse($"{name}={peerUrl}")] });
    }

    public void Placed(IEnumerable<Member> members, string name)
    {
        folder.Write(PlanOf(members));
        folder.EndFounding();
        output.WriteLine(
            $"{name} is a member, with the folder {folder.FolderOfMember(name)}. Run: {folder.DeployCommand}");
    }

    /// <summary>Leaves the rest of a replacement to the deployment.</summary>
    public void Replacing(string old, string name)
    {
        var plan = folder.ReadPlan();
        folder.Write(plan with
        {
            Adding = [.. plan.Adding.Union(plan.Members.Where(member => member.Name == name))],
            Removing = [.. plan.Removing.Union([old])],
        });
        output.WriteLine($"The deployment removes {old} when {name} votes. Without one, repeat this command then.");
    }

    public void Removed(IEnumerable<Member> members, string name)
    {
        folder.Write(PlanOf(members.Where(member => member.Name != name)));
        folder.EndFounding();
        if (folder.Forget(name, isMember: true))
        {
            output.WriteLine($"To disable its service and revoke its key, run: {folder.DeployCommand}");
        }
    }

    private ClusterPlan PlanOf(IEnumerable<Member> members) => MemberChanges.Following(folder.ReadPlan(), members);
}
