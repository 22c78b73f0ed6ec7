using System.Text;
using Synod.Blobs.Chunks;
using Synod.Contracts.Messages;
using Synod.Paxos;

namespace Synod.Blobs.Placement;

/// <summary>How far a member has come with its share.</summary>
internal sealed record ShareProgress
{
    /// <summary>The layout of its last finished pass; 0 before the first one.</summary>
    public ulong PassedUnder { get; init; }

    /// <summary>The chunks of its share that this pass could not get.</summary>
    public long Lacking { get; init; }

    /// <summary>Those of them of which every member has said that it has no copy.</summary>
    public long Lost { get; init; }

    /// <summary>The chunks that the running pass must fetch.</summary>
    public long ToFetch { get; init; }

    /// <summary>Those of them that it has tried.</summary>
    public long Fetched { get; init; }

    /// <summary>The needed chunks that it keeps until their owners have them.</summary>
    public long Surplus { get; init; }

    /// <summary>It has been removed, takes no further chunk, and has given away all that are needed.</summary>
    public bool IsDrained { get; init; }

    public bool IsCompleteUnder(Layout layout) => PassedUnder == layout.Number && Lacking == 0;

    /// <summary>Whether its last pass has got all that still exists. No wait brings a lost chunk back.</summary>
    public bool LacksOnlyLostChunks => Lacking == Lost;
}

/// <summary>What a member tells all others, while its cluster places chunks or is about to.</summary>
/// <param name="Wish">See <see cref="PlacementOptions.Copies"/>.</param>
/// <param name="Zone">See <see cref="PlacementOptions.Zone"/>.</param>
/// <param name="Space">Its disk; null until it is measured.</param>
/// <param name="Progress">Its share.</param>
internal sealed record HolderReport(ContentCopies Wish, string Zone, ChunkSpace? Space, ShareProgress Progress)
{
    /// <summary>Unused fields. The last release expects the others at their places.</summary>
    private const int OldFlagBytes = 2;

    private const int OldMissBytes = sizeof(ulong) + 2;

    /// <summary>The number of the newest layout that it has read; 0 for none.</summary>
    public ulong Layout { get; init; }

    /// <summary>Whether its disk refuses chunks.</summary>
    public bool IsFull { get; init; }

    /// <summary>See <see cref="BlobEnvironment.MetadataFill"/>.</summary>
    public byte MetadataPercent { get; init; }

    /// <summary>The newest version of the ledger that it has read; 0 for none.</summary>
    public ulong Ledger { get; init; }

    /// <summary>Whether every status has read the registration of its process, and each loss it has found.</summary>
    public bool IsRegistered { get; init; }

    /// <summary>Returns null for a malformed packet. Later versions can add fields at its end.</summary>
    public static HolderReport? Read(ReadOnlyMemory<byte> packet)
    {
        var r = new ByteReader(packet);
        var (message, wish, zone, isMeasured) =
            ((MemberMessage)r.U8(), (ContentCopies)r.U8(), ReadZone(ref r), r.Flag());
        var space = new ChunkSpace(r.I64(), r.I64());
        var progress = new ShareProgress
        {
            PassedUnder = r.U64(),
            Lacking = r.I64(),
            Lost = r.I64(),
        };
        r.Skip(OldFlagBytes);
        progress = progress with { ToFetch = r.I64(), Fetched = r.I64(), Surplus = r.I64(), IsDrained = r.Flag() };
        var report = new HolderReport(wish, zone, isMeasured ? space : null, progress)
        {
            Layout = r.U64(),
            IsFull = r.Flag(),
            MetadataPercent = r.U8(),
        };
        r.Skip(OldMissBytes);
        report = report with { Ledger = r.U64(), IsRegistered = r.Flag() };
        return r.IsBad || message != MemberMessage.Report || !Enum.IsDefined(wish) ? null : report;
    }

    public static string ReadZone(ref ByteReader reader)
    {
        var zone = Encoding.UTF8.GetString(reader.Bytes().Span);
        if (zone.Length > PlacementOptions.ZoneCharactersMax || zone.Any(char.IsControl))
        {
            reader.Bad();
        }
        return zone;
    }

    public static void WriteZone(ByteWriter writer, string zone) => writer.Bytes(Encoding.UTF8.GetBytes(zone));

    public ReadOnlyMemory<byte> ToPacket()
    {
        var w = new ByteWriter(128);
        w.U8((byte)MemberMessage.Report);
        w.U8((byte)Wish);
        WriteZone(w, Zone);
        Flag(Space is not null);
        w.I64(Space.GetValueOrDefault().UsedBytes);
        w.I64(Space.GetValueOrDefault().FreeBytes);
        w.U64(Progress.PassedUnder);
        w.I64(Progress.Lacking);
        w.I64(Progress.Lost);
        w.Take(OldFlagBytes).Clear();
        w.I64(Progress.ToFetch);
        w.I64(Progress.Fetched);
        w.I64(Progress.Surplus);
        Flag(Progress.IsDrained);
        w.U64(Layout);
        Flag(IsFull);
        w.U8(MetadataPercent);
        w.Take(OldMissBytes).Clear();
        w.U64(Ledger);
        Flag(IsRegistered);
        return w.Memory;

        void Flag(bool flag) => w.U8(flag ? (byte)1 : (byte)0);
    }
}
