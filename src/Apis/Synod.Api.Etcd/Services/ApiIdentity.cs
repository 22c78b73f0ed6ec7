using Synod.Api.Etcd.Protocol;
using Synod.KeyValue;

namespace Synod.Api.Etcd.Services;

/// <summary>The identity of this member in responses.</summary>
internal sealed class ApiIdentity(INode node)
{
    private ulong _publicId;

    /// <summary>The header fields for a response that is written now.</summary>
    public HeaderFields Now
    {
        get
        {
            var status = node.Status;
            if (_publicId == 0)
            {
                _publicId = PublicIdOf(status.Self);
            }
            return new HeaderFields(node.ClusterId, _publicId, status.Ballot.Round);
        }
    }

    /// <summary>The id of a member as clients see it; 0 if there is no such member.</summary>
    public ulong PublicIdOf(Paxos.NodeId id)
    {
        foreach (var member in node.Members)
        {
            if (member.Id == id)
            {
                return member.PublicId;
            }
        }
        return 0;
    }
}
