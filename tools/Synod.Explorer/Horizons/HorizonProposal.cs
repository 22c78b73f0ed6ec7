using Synod.Paxos;

namespace Synod.Explorer.Horizons;

internal enum ProposalStage : byte
{
    Unused,

    /// <summary>One voter has promised.</summary>
    Preparing,

    /// <summary>The other voters can get the value, with that of the first one as the condition.</summary>
    Conditional,

    /// <summary>Any voter can get the value, at any later time.</summary>
    Sent,

    /// <summary>The members have changed, so no voter takes its messages any more.</summary>
    Outdated,
}

/// <summary>One ballot of a <see cref="HorizonWorld"/>. An empty value is a tombstone.</summary>
internal readonly record struct HorizonProposal
{
    public ProposalStage Stage { get; init; }

    /// <summary>The voters that have promised, until the value is sent. Then those that have accepted it.</summary>
    public MemberSet Voters { get; init; }

    /// <summary>The ballot that the first promise has reported.</summary>
    public Ballot Basis { get; init; }

    /// <summary>The horizon that the first promise has added.</summary>
    public ulong Horizon { get; init; }

    /// <summary>What phase 1 has shown to the client; null if it is not complete.</summary>
    public Value? Seen { get; init; }

    /// <summary>The proposed value; null if there is none yet.</summary>
    public Value? Value { get; init; }

    public static HorizonProposal Read(ref StateReader reader) => new()
    {
        Stage = (ProposalStage)reader.ReadByte(),
        Voters = reader.ReadMemberSet(),
        Basis = reader.ReadBallot(),
        Horizon = reader.ReadNumber(),
        Seen = reader.ReadOptionalValue(),
        Value = reader.ReadOptionalValue(),
    };

    public void Write(StateWriter writer)
    {
        writer.WriteByte((byte)Stage);
        writer.Write(Voters);
        writer.Write(Basis);
        writer.WriteNumber(Horizon);
        writer.Write(Seen);
        writer.Write(Value);
    }
}
