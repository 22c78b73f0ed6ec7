using Synod.Contracts;
using Synod.Paxos;

namespace Synod.Engine.Membership;

/// <summary>The part that a member has in its cluster. The numbers are on disk and on the wire.</summary>
internal enum MemberRole : byte
{
    /// <summary>Counts in quorums.</summary>
    Voter = 1,

    /// <summary>Receives all decrees and serves clients. Only an operator or the autopilot promotes it.</summary>
    Learner = 2,

    /// <summary>A learner that the leader promotes as soon as it keeps up.</summary>
    Joining = 3,

    /// <summary>A removed member. It is a learner until no group and no register needs it any more.</summary>
    Leaving = 4,
}

/// <summary>One member in a <see cref="MemberList"/>.</summary>
/// <param name="Id">Its number. A later member gets it only when all numbers have been used.</param>
/// <param name="PublicId">The id that clients see.</param>
/// <param name="Name">Its name; empty until it has started for the first time.</param>
/// <param name="PeerUrl">Where the other members reach it.</param>
/// <param name="Role">Whether it votes.</param>
internal sealed record MemberEntry(NodeId Id, ulong PublicId, string Name, string PeerUrl, MemberRole Role)
{
    /// <summary>The longest name or address.</summary>
    public const int TextCharactersMax = 256;

    /// <summary>The number of the configuration that admitted its data directory; 0 before that.</summary>
    public uint Incarnation { get; init; }

    /// <summary>The identity of that directory.</summary>
    public DataIdentity Identity { get; init; }

    /// <summary>Whether it counts in quorums.</summary>
    public bool IsVoter => Role == MemberRole.Voter;

    /// <summary>This member as the options of a node name it.</summary>
    public InitialMember ToInitial() => new(Id, Name, [PeerUrl]) { PublicId = PublicId };

    /// <summary>The wanted name, with a number at its end if it is taken.</summary>
    internal static string Distinct(string wanted, IEnumerable<string> taken) => Enumerable.Range(1, int.MaxValue)
        .Select(n => n == 1 ? wanted : $"{wanted[..Math.Min(wanted.Length, TextCharactersMax / 2)]}-{n}")
        .First(name => !taken.Contains(name));

    /// <summary>The name, or the address of a member that has no name yet.</summary>
    public override string ToString() => Name.Length > 0 ? Name : PeerUrl;
}
