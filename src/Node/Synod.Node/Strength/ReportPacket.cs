using Synod.Contracts.Messages;
using Synod.Engine.Groups;
using Synod.Engine.Lifecycle;
using Synod.Engine.Membership;
using Synod.Node.Backup;
using Synod.Node.Checkup;
using Synod.Node.Stores;
using Synod.Paxos;

namespace Synod.Node.Strength;

/// <summary>What a member tells its peers about itself.</summary>
/// <param name="Copies">Its copies that are not sound.</param>
/// <param name="Facts">What <c>synod check</c> needs.</param>
/// <param name="Clock">Its clocks when it sent the report.</param>
internal sealed record ReportPacket(IReadOnlyList<CopyReport> Copies, MemberFacts Facts, ClockReading Clock)
{
    /// <summary>The most entries of each list in a packet.</summary>
    private const int ListedMax = 64;

    /// <summary>Longer times come from a faulty peer, and their sums could overflow.</summary>
    private static readonly TimeSpan TimeMax = DateTimeOffset.MaxValue - DateTimeOffset.UnixEpoch;

    /// <summary>Returns null if the bytes are another packet, or malformed.</summary>
    public static ReportPacket? Read(ReadOnlyMemory<byte> packet)
    {
        var r = new ByteReader(packet);
        var topic = packet.Span is [_, var second, ..] ? (MemberTopic)second : default;
        if (topic is not (MemberTopic.Facts or MemberTopic.FactsWithUpkeep or MemberTopic.FactsWithSettings)
            || !r.TryBegin(topic))
        {
            return null;
        }
        var clock = new ClockReading(Time(ref r), Time(ref r), Time(ref r), Time(ref r));
        var facts = ReadFacts(ref r);
        if (topic != MemberTopic.Facts)
        {
            facts = facts with { Upkeep = ReadUpkeep(ref r) };
        }
        if (topic == MemberTopic.FactsWithSettings)
        {
            facts = WithSettings(facts, ref r);
        }
        List<CopyReport> copies = [];
        while (!r.IsAtEnd && copies.Count < SharedLinks.GroupsMax)
        {
            copies.Add(ReadCopy(ref r));
        }
        return r.IsBad || !r.IsAtEnd ? null : new ReportPacket(copies, facts, clock);
    }

    public ReadOnlyMemory<byte> Write()
    {
        var writer = new ByteWriter(512);
        var topic = Facts.NeedsGate ? MemberTopic.FactsWithSettings
            : Facts.Upkeep != UpkeepFacts.None ? MemberTopic.FactsWithUpkeep
            : MemberTopic.Facts;
        writer.Begin(topic);
        Array.ForEach([Clock.Wall, Clock.SentAt, Clock.Echo, Clock.EchoHeld], time => Write(writer, time));
        Write(writer, Facts);
        if (topic != MemberTopic.Facts)
        {
            Write(writer, Facts.Upkeep);
        }
        if (topic == MemberTopic.FactsWithSettings)
        {
            WriteSettings(writer, Facts);
        }
        foreach (var copy in Copies)
        {
            WriteCopy(writer, copy);
        }
        return writer.Memory;
    }

    private static MemberFacts WithSettings(MemberFacts facts, ref ByteReader r)
    {
        facts = facts with { Upkeep = facts.Upkeep with { LostKeys = r.Text() } };
        var next = new NextStart(r.Text(), r.Text());
        List<SharedSetting> settings = [];
        for (var left = r.U8(); left > 0; left--)
        {
            settings.Add(new SharedSetting(r.Text(), r.Text()));
        }
        List<ClientCertificate> certificates = [];
        for (var left = r.U8(); left > 0; left--)
        {
            certificates.Add(new ClientCertificate(r.Text(), DateTimeOffset.UnixEpoch + Time(ref r), r.Flag()));
        }
        return facts with { NextStart = next, SharedSettings = settings, ClientCertificates = certificates };
    }

    private static void WriteSettings(ByteWriter writer, MemberFacts facts)
    {
        Write(writer, facts.Upkeep.LostKeys);
        Write(writer, facts.NextStart.Changed);
        Write(writer, facts.NextStart.Problem);
        writer.U8((byte)Math.Min(facts.SharedSettings.Count, ListedMax));
        foreach (var setting in facts.SharedSettings.Take(ListedMax))
        {
            Write(writer, setting.Name);
            Write(writer, setting.Value);
        }
        writer.U8((byte)Math.Min(facts.ClientCertificates.Count, ListedMax));
        foreach (var certificate in facts.ClientCertificates.Take(ListedMax))
        {
            Write(writer, certificate.Name);
            Write(writer, certificate.End - DateTimeOffset.UnixEpoch);
            writer.Flag(certificate.IsConnected);
        }
    }

    private static UpkeepFacts ReadUpkeep(ref ByteReader r) => new()
    {
        LastBackup = BackupStamp.Parse(r.Text()),
        UnconfirmedBackup = BackupStamp.Parse(r.Text()),
        BackupAgeMax = Time(ref r),
        BackupProblem = r.Text(),
        AuthorityKeyFile = r.Text(),
    };

    private static void Write(ByteWriter writer, UpkeepFacts facts)
    {
        Write(writer, facts.LastBackup?.ToString() ?? "");
        Write(writer, facts.UnconfirmedBackup?.ToString() ?? "");
        Write(writer, facts.BackupAgeMax);
        Write(writer, facts.BackupProblem);
        Write(writer, facts.AuthorityKeyFile);
    }

    private static CopyReport ReadCopy(ref ByteReader r) =>
        new(r.Text(), (StoreCondition)r.U8(), r.Text(), r.Flag(), r.I64()) { Stalled = (StalledPart)r.U8() };

    private static void WriteCopy(ByteWriter writer, CopyReport copy)
    {
        Write(writer, copy.Store);
        writer.U8((byte)copy.Condition);
        Write(writer, copy.Problem);
        writer.Flag(copy.IsDiskFull);
        writer.I64(copy.MissingChunks);
        writer.U8((byte)copy.Stalled);
    }

    private static void Write(ByteWriter writer, MemberFacts facts)
    {
        writer.Flag(facts.CouldFoundCluster);
        Write(writer, facts.WriteTime);
        writer.I64(facts.DamagedFiles);
        Write(writer, facts.CertificateEnd - DateTimeOffset.UnixEpoch);
        Write(writer, facts.CertificateName);
        Write(writer, facts.CertificateProblem);
        Write(writer, facts.StateProblem);
        writer.U8((byte)Math.Min(facts.PlainUrls.Count, ListedMax));
        foreach (var url in facts.PlainUrls.Take(ListedMax))
        {
            Write(writer, url);
        }
        writer.U8((byte)Math.Min(facts.Limits.Count, ListedMax));
        foreach (var limit in facts.Limits.Take(ListedMax))
        {
            writer.U8((byte)limit.Kind);
            writer.I64(limit.Used);
            writer.I64(limit.Max);
            Write(writer, limit.Store);
        }
        writer.U8(checked((byte)facts.Unheard.Count));
        foreach (var voter in facts.Unheard)
        {
            writer.U32(voter.Number);
        }
    }

    private static MemberFacts ReadFacts(ref ByteReader r)
    {
        var facts = new MemberFacts
        {
            CouldFoundCluster = r.Flag(),
            WriteTime = Time(ref r),
            DamagedFiles = r.I64(),
            CertificateEnd = DateTimeOffset.UnixEpoch + Time(ref r),
            CertificateName = r.Text(),
            CertificateProblem = r.Text(),
            StateProblem = r.Text(),
        };
        List<string> urls = [];
        for (var left = r.U8(); left > 0; left--)
        {
            urls.Add(r.Text());
        }
        List<LimitUse> limits = [];
        for (var left = r.U8(); left > 0; left--)
        {
            limits.Add(new LimitUse((LimitKind)r.U8(), r.I64(), r.I64(), r.Text()));
        }
        List<NodeId> unheard = [];
        for (var left = r.U8(); left > 0; left--)
        {
            unheard.Add(new NodeId(r.U32()));
        }
        return facts with { PlainUrls = urls, Limits = limits, Unheard = unheard };
    }

    private static void Write(ByteWriter writer, string text) => writer.Text(new string(
        [.. text.Take(MemberEntry.TextCharactersMax).Select(static each => char.IsControl(each) ? ' ' : each)]));

    /// <summary>A clock before 1970 is sent as that year, so that the rest of the report still arrives.</summary>
    private static void Write(ByteWriter writer, TimeSpan time) => writer.I64(Math.Max(0, time.Ticks));

    private static TimeSpan Time(ref ByteReader r)
    {
        var ticks = r.I64();
        if (ticks < 0 || ticks > TimeMax.Ticks)
        {
            r.Bad();
            return TimeSpan.Zero;
        }
        return TimeSpan.FromTicks(ticks);
    }
}
