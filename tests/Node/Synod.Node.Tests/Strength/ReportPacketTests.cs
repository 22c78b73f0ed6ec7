using Synod.Engine.Lifecycle;
using Synod.Node.Checkup;
using Synod.Node.Stores;
using Synod.Node.Strength;

namespace Synod.Node.Tests.Strength;

public sealed class ReportPacketTests
{
    private static readonly CopyReport Copy = new("k", StoreCondition.Unavailable, "p") { Stalled = StalledPart.Disk };

    private static readonly ReportPacket Whole = new(
        [Copy],
        new MemberFacts
        {
            CouldFoundCluster = true,
            WriteTime = TimeSpan.FromSeconds(1),
            DamagedFiles = 2,
            PlainUrls = ["http://a:1"],
            Unheard = [new(3)],
            CertificateName = "CN=a",
            CertificateProblem = "b",
            StateProblem = "c",
            Upkeep = new()
            {
                LastBackup = new(7, DateTimeOffset.UnixEpoch),
                UnconfirmedBackup = new(8, DateTimeOffset.UnixEpoch),
                BackupAgeMax = TimeSpan.FromHours(1),
                BackupProblem = "d",
                AuthorityKeyFile = "e",
                LostKeys = "f",
            },
            SharedSettings = [new("insecure", "true")],
            NextStart = new("g", "h"),
            ClientCertificates = [new("root", DateTimeOffset.UnixEpoch.AddDays(1), true)],
            Limits = [new(LimitKind.StoreMemory, 3, 4, "keys")],
        },
        new ClockReading(TimeSpan.FromDays(20_000), TimeSpan.FromSeconds(5), TimeSpan.FromSeconds(6), default));

    [Fact]
    public void A_report_with_facts_arrives_as_it_was_sent() =>
        Assert.Equivalent(Whole, ReportPacket.Read(Whole.Write()), strict: true);

    [Fact]
    public void A_report_without_upkeep_has_the_shorter_topic() =>
        Assert.Equal(9, (Whole with { Facts = new() }).Write().Span[1]);

    [Fact]
    public void Before_the_gate_a_report_has_the_topic_of_the_last_release() =>
        Assert.Equal(11, (Whole with { Facts = Whole.Facts.BeforeGate() }).Write().Span[1]);

    /// <summary>An exception would stop the thread of the links, or that of the reports.</summary>
    [Fact]
    public void No_changed_byte_makes_the_reader_or_the_rules_throw()
    {
        var (sound, refused) = (Whole.Write().ToArray(), 0);
        int[] values = [0, 0x2B, 0x7F, 0xFF];
        foreach (var (at, value) in sound.SelectMany((_, at) => values.Select(value => (at, value))))
        {
            byte[] bytes = [.. sound[..at], (byte)value, .. sound[(at + 1)..]];
            if (ReportPacket.Read(bytes) is not { } report)
            {
                refused++;
                continue;
            }
            var offset = report.Clock.OriginAfter(TimeSpan.FromSeconds(10), estimate: TimeSpan.Zero);
            CheckRules.Findings(new(DateTimeOffset.UnixEpoch, [new("n1", report.Facts) { ClockOffset = offset }]));
        }
        Assert.InRange(refused, 1, (4 * sound.Length) - 1);
    }
}
