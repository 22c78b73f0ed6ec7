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
        output.WriteLine($"""
            {name} is a member. Copy {folder.FolderOfMember(name)} and the program's folder synod to its machine.
            Run this there as root; if Synod is installed already, plain synod will do:

              synod/synod setup install {name}
            """);
    }

    public void Removed(IEnumerable<Member> members, string name)
    {
        folder.Write(PlanOf(members.Where(member => member.Name != name)));
        if (folder.Forget(name, isMember: true))
        {
            output.WriteLine($"Its folder is deleted. When it has stopped, run: synod certs revoke {name}");
        }
    }

    /// <summary>A member that another tool has added can lack a name or TLS. It gets no folder.</summary>
    private ClusterPlan PlanOf(IEnumerable<Member> members) => folder.ReadPlan() with
    {
        Members =
        [
            .. from member in members
               where ClusterFolder.IsName(member.Name)
               where member.PeerURLs[0].StartsWith("https:", StringComparison.Ordinal)
               select PlannedMember.Parse($"{member.Name}={member.PeerURLs[0]}"),
        ],
    };
}
