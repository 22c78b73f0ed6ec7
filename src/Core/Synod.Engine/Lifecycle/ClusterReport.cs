using Synod.Contracts.Messages;
using Synod.Engine.Membership;
using Synod.Paxos;

namespace Synod.Engine.Lifecycle;

/// <summary>What a node tells another one about its cluster, in an inquiry or in the answer to it.</summary>
/// <param name="List">The newest member list that the node knows.</param>
/// <param name="ReadyVoters">The voters that the node is connected to; empty without a leader.</param>
internal sealed record ClusterReport(MemberList List, IReadOnlyList<NodeId> ReadyVoters)
{
    /// <summary>Encodes the report of a running node; empty if it has no cluster yet.</summary>
    public static byte[] Write(MemberBoard board)
    {
        var writer = new ByteWriter();
        if (board.List is { } list)
        {
            writer.Bytes(MemberListCodec.Write(list).Span);
            writer.Bytes([.. board.ReadyVoters.Select(static voter => checked((byte)voter.Number))]);
        }
        return writer.Span.ToArray();
    }

    /// <summary>Decodes a report; null if it is empty or malformed.</summary>
    public static ClusterReport? Read(byte[] bytes)
    {
        var reader = new ByteReader(bytes);
        return MemberListCodec.Read(reader.Bytes()) is { } list
            ? new ClusterReport(list, [.. reader.Bytes().ToArray().Select(static number => new NodeId(number))])
            : null;
    }

    /// <summary>Whether the other voters can decide without this one.</summary>
    public bool HasQuorumWithout(NodeId member) =>
        ReadyVoters.Count(voter => voter != member) > List.Voters.Voters.Count / 2;
}
