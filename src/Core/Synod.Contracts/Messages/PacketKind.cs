namespace Synod.Contracts.Messages;

/// <summary>The kind of a packet between members. The numbers are on the wire: none is ever reused.</summary>
internal enum PacketKind : byte
{
    /// <summary>Messages of the replica of one log.</summary>
    Log = 1,

    /// <summary>One of the messages about members. Its <see cref="MemberTopic"/> follows.</summary>
    Membership = 2,

    /// <summary>The effect sum of the state machine at a slot.</summary>
    EffectSum = 3,

    /// <summary>A message of a snapshot transfer.</summary>
    Snapshot = 4,

    /// <summary>Whether the sender's disk is full.</summary>
    DiskAlarm = 5,

    /// <summary>A question that only the leader can answer, or the answer.</summary>
    LeaderQuery = 6,

    /// <summary>A packet of a group other than group 0, with the number of the group before it.</summary>
    Group = 7,

    /// <summary>Messages between the registers of two nodes.</summary>
    Registers = 8,

    /// <summary>Messages of clients for all members, which no member stores.</summary>
    Relay = 9,

    /// <summary>A request for a value that is damaged on the sender's disk, or a piece of that value.</summary>
    Value = 10,

    /// <summary>A piece of a long frame, or a report on the bytes that have arrived.</summary>
    Flow = 11,

    /// <summary>Whether the sender's state machine is full.</summary>
    FullState = 12,

    /// <summary>A request to the registers that a member without a vote sends to a voter, or its answer.</summary>
    RegisterCall = 13,
}
