namespace Synod.Paxos.Drivers;

/// <summary>The first record of a store.</summary>
internal readonly record struct Identity(Value ClusterName, NodeId Self, Value Configuration);

/// <summary>The record of a start. A life is the time until the next start; lives are numbered from 1.</summary>
internal readonly record struct Started(ulong Life);

/// <summary>The record of a <see cref="WriteLedger"/>, in the order of the members.</summary>
internal readonly record struct WriteCounts(IReadOnlyList<ulong>? Counts);

/// <summary>
/// A message on the network. <paramref name="Cluster"/> is a hash of its name and its members. The counts of writes
/// are from the sender's <see cref="WriteLedger"/>.
/// </summary>
internal readonly record struct Addressed(
    ulong Cluster, NodeId From, NodeId To, ulong SenderWrites, ulong ReceiverWrites, object Message);

/// <summary>A command in the log, with the numbers by which the replicas recognize a second copy of it.</summary>
internal readonly record struct NumberedCommand(
    NodeId Node, ulong Life, ulong Sequence, ulong AnsweredBelow, Value Command);

/// <summary>Names a snapshot. The checksum is that of all its bytes.</summary>
internal readonly record struct SnapshotId(Slot Slot, uint Length, uint Checksum);

/// <summary>A part of a snapshot, as a message or as a record.</summary>
internal readonly record struct SnapshotPiece(SnapshotId Id, uint Offset, Value Bytes);

/// <summary>Asks for the next <see cref="SnapshotPiece"/>.</summary>
internal readonly record struct PieceRequest(SnapshotId Id, uint Offset);

/// <summary>The value of a register, and for each member the ballot under which it has last computed a value.</summary>
internal readonly record struct MarkedValue(IReadOnlyList<Ballot> Marks, Value Value);
