using Synod.Contracts.Messages;
using Synod.Engine.Groups;
using Synod.Engine.Lifecycle;
using Synod.Engine.Membership;

namespace Synod.Node.Strength;

/// <summary>A store that can know of trouble although its copy is ready. Any thread may read it.</summary>
internal interface IStoreShortage
{
    /// <summary>Whether the copy takes no further data, because the disk lacks space.</summary>
    bool IsDiskFull { get; }

    /// <summary>The chunks that the last repair could not fetch.</summary>
    long MissingChunks => 0;

    /// <summary>The free bytes that it needs for new data; 0 if it writes until the disk is full.</summary>
    long FreeBytesMin => 0;

    /// <summary>Null if every voter keeps all of the store.</summary>
    ContentReport? Content => null;
}

/// <summary>What a member says about its copy of a store.</summary>
/// <param name="Store">The name of the store.</param>
/// <param name="Condition">See <see cref="StoreStatus"/>.</param>
/// <param name="Problem">What the copy lacks, or the free space of a full disk; empty if that is not known.</param>
/// <param name="IsDiskFull">See <see cref="IStoreShortage"/>.</param>
/// <param name="MissingChunks">Likewise.</param>
internal sealed record CopyReport(
    string Store, StoreCondition Condition, string Problem = "", bool IsDiskFull = false, long MissingChunks = 0)
{
    /// <summary>The packet is this version of <see cref="PacketKind.Membership"/>.</summary>
    private const byte Version = 8;

    /// <summary>Stands for the reports of a member that is one of the <see cref="WaitingCopies"/>.</summary>
    public static IReadOnlyList<CopyReport> OfWaitingCopy { get; } = [new("", StoreCondition.Incomplete)];

    public bool IsSound => this is { Condition: StoreCondition.Ready, IsDiskFull: false, MissingChunks: 0 };

    public static CopyReport Of(StoreStatus status, IStoreShortage? shortage = null) => new(
        status.Store.Text, status.Condition, status.Problem, shortage?.IsDiskFull ?? false,
        shortage?.MissingChunks ?? 0);

    public static bool IsPacket(ReadOnlySpan<byte> frame) => frame is [(byte)PacketKind.Membership, Version, ..];

    public static ReadOnlyMemory<byte> Write(IReadOnlyList<CopyReport> reports)
    {
        var writer = new ByteWriter(256);
        writer.U8((byte)PacketKind.Membership);
        writer.U8(Version);
        foreach (var report in reports)
        {
            writer.Text(OneLine(report.Store));
            writer.U8((byte)report.Condition);
            writer.Text(OneLine(report.Problem));
            writer.Flag(report.IsDiskFull);
            writer.I64(report.MissingChunks);
        }
        return writer.Memory;

        static string OneLine(string text) => new(
            [.. text.Take(MemberEntry.TextCharactersMax).Select(static each => char.IsControl(each) ? ' ' : each)]);
    }

    /// <summary>Returns null if the packet is malformed.</summary>
    public static List<CopyReport>? Read(ReadOnlyMemory<byte> packet)
    {
        var r = new ByteReader(packet);
        r.Skip(2);
        List<CopyReport> reports = [];
        while (!r.IsAtEnd && !r.IsBad && reports.Count < SharedLinks.GroupsMax)
        {
            reports.Add(new CopyReport(r.Text(), (StoreCondition)r.U8(), r.Text(), r.Flag(), r.I64()));
        }
        return r.IsBad || !r.IsAtEnd ? null : reports;
    }
}
