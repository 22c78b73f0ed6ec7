using System.Buffers.Binary;
using System.Numerics;
using Synod.Paxos;
using Synod.Paxos.Drivers;
using Synod.Paxos.Essential;
using Log = Synod.Paxos.Multi;

namespace Synod.Fuzz.Peers;

/// <summary>The frames of the Paxos library. Each input gets a right checksum, so that its fields are read.</summary>
internal sealed class PaxosCodecTarget : FuzzTarget
{
    public override string Name => "paxos-codec";

    public override string[] Assemblies => ["Synod.Paxos"];

    public override IEnumerable<byte[]> Seeds()
    {
        var node = new NodeId(2);
        var ballot = new Ballot(300, node, 1);
        var slot = new Slot(8);
        var decree = new Log.Decree(Log.DecreeKind.Command, Value.FromText("hi"));
        object page = new Log.Promise(ballot, slot, slot, true, default, [new(slot, ballot, decree, false)]);
        object[] items =
        [
            new Prepare(ballot), new Accepted(node, ballot, decree.Value),
            new AcceptorState(ballot, ballot, decree.Value), (new Log.Sender(node, 1, 1), page),
            new Log.StateRecord(Log.StateRecordKind.Accepted, ballot, slot, decree),
            new Addressed(7, node, node, 4, 5, new SnapshotPiece(new SnapshotId(slot, 2, 3), 0, decree.Value)),
            new MarkedValue([ballot], decree.Value),
        ];
        return items.Select(static item => PaxosCodec.Encode(item)[..^sizeof(uint)]);
    }

    protected override bool Run(byte[] input)
    {
        var checksum = new byte[sizeof(uint)];
        BinaryPrimitives.WriteUInt32LittleEndian(checksum, ~input.Aggregate(uint.MaxValue, BitOperations.Crc32C));
        byte[] frame = [.. input, .. checksum];
        object item;
        try
        {
            item = PaxosCodec.Decode(frame);
        }
        catch (FormatException)
        {
            return false;
        }
        Require(PaxosCodec.Encode(item).AsSpan().SequenceEqual(frame), "an item has a second encoding");
        return true;
    }
}
