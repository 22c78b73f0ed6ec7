using Synod.Contracts;
using Synod.Contracts.Messages;
using Synod.Engine.Membership;
using Synod.Paxos;

namespace Synod.Engine.Discovery;

/// <summary>How far an instance has come. The numbers are on the wire.</summary>
internal enum InstanceStage : byte
{
    /// <summary>It belongs to no cluster, and would found or join one.</summary>
    Empty = 1,

    /// <summary>It founds a cluster with the instances that it names, and with no others.</summary>
    Founding = 2,

    /// <summary>It has the member list of a cluster.</summary>
    Member = 3,
}

/// <summary>One process that a platform has started.</summary>
/// <param name="Identity">The identity of its data directory. Without one it is a random number.</param>
/// <param name="Name">The name that it wants or has.</param>
/// <param name="PeerUrl">Where the others reach it now.</param>
internal sealed record Instance(DataIdentity Identity, string Name, string PeerUrl);

/// <summary>What an instance tells each address that it has discovered, and what it gets as the answer.</summary>
/// <param name="From">The instance.</param>
/// <param name="Stage">How far it has come.</param>
internal sealed record Greeting(Instance From, InstanceStage Stage)
{
    /// <summary>No other inquiry begins with these bytes. The last one is the version.</summary>
    private static ReadOnlySpan<byte> Magic => [0xff, 0xff, 0xff, 0xff, 1];

    /// <summary>The empty instances that it has found, or its founders. They are in order, and include it.</summary>
    public IReadOnlyList<Instance> Others { get; init; } = [];

    /// <summary>The newest list of a member.</summary>
    public MemberList? List { get; init; }

    /// <summary>Whether a member knows a leader.</summary>
    public bool HasLeader { get; init; }

    /// <summary>The revision of a member's keys. It jumps in a restore or a recovery.</summary>
    public long Revision { get; init; }

    /// <summary>An empty instance asks the receiver to add it to the cluster.</summary>
    public bool AsksToJoin { get; init; }

    /// <summary>An empty instance knows that a cluster exists, so no other one may be founded.</summary>
    public bool ExpectsCluster { get; init; }

    /// <summary>Returns null if the bytes are no greeting, or malformed.</summary>
    public static Greeting? Read(ReadOnlyMemory<byte> bytes)
    {
        if (!bytes.Span.StartsWith(Magic))
        {
            return null;
        }
        var r = new ByteReader(bytes[Magic.Length..]);
        var (from, stage, count) = (ReadInstance(ref r), (InstanceStage)r.U8(), r.U8());
        var others = new Instance[count];
        for (var i = 0; i < count; i++)
        {
            others[i] = ReadInstance(ref r);
        }
        var greeting = new Greeting(from, stage)
        {
            Others = others,
            List = MemberListCodec.Read(r.Bytes()),
            HasLeader = r.Flag(),
            AsksToJoin = r.Flag(),
            ExpectsCluster = r.Flag(),
            Revision = r.I64(),
        };
        return !r.IsBad && Enum.IsDefined(stage) && (stage == InstanceStage.Member) == (greeting.List is not null)
            && count <= Configuration.MembersMax && from.Identity != DataIdentity.None && from.Name.Length > 0
            ? greeting
            : null;
    }

    /// <summary>The founders with names that differ, in order of these. Every founder gets the same.</summary>
    public IReadOnlyList<Instance> Founders() =>
    [
        .. Others.Aggregate(new List<Instance>(), static (named, next) =>
            [.. named, next with { Name = MemberEntry.Distinct(next.Name, named.Select(static m => m.Name)) }])
            .OrderBy(static founder => founder.Name, StringComparer.Ordinal),
    ];

    /// <summary>Encodes the greeting.</summary>
    public byte[] ToBytes()
    {
        var writer = new ByteWriter(256);
        Magic.CopyTo(writer.Take(Magic.Length));
        Write(writer, From);
        writer.U8((byte)Stage);
        writer.U8(checked((byte)Others.Count));
        foreach (var other in Others)
        {
            Write(writer, other);
        }
        writer.Bytes(List is null ? [] : MemberListCodec.Write(List).Span);
        writer.Flag(HasLeader);
        writer.Flag(AsksToJoin);
        writer.Flag(ExpectsCluster);
        writer.I64(Revision);
        return writer.Span.ToArray();
    }

    private static Instance ReadInstance(ref ByteReader r) => new(r.Identity(), r.Text(), r.Text());

    private static void Write(ByteWriter writer, Instance instance)
    {
        writer.Identity(instance.Identity);
        writer.Text(instance.Name);
        writer.Text(instance.PeerUrl);
    }
}
