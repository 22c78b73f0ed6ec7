using System.Text;
using Synod.KeyValue.Alarms;
using Synod.KeyValue.Outcomes;
using Synod.KeyValue.Reads;

namespace Synod.KeyValue.Tests;

/// <summary>A client that sends a command again gets the bytes of the first outcome.</summary>
public sealed class OutcomeBytesTests
{
    private static readonly StoredKeyValue Color = new("color"u8.ToArray(), "red"u8.ToArray(), 5, 6, 2, -7);

    private static readonly StoreOutcome[] Outcomes =
    [
        new ErrorOutcome(1, StoreError.LeaseNotFound),
        new PutOutcome(2, null),
        new PutOutcome(3, Color),
        new DeleteOutcome(4, 2, [Color, Color]),
        new RangeOutcome(5, [Color], 9, more: true),
        new TxnOutcome(6, succeeded: true, [new PutOutcome(6, null), new TxnOutcome(6, succeeded: false, [])]),
        new CompactOutcome(7),
        new AccessOutcome(7),
        new LeaseGrantOutcome(8, -3, 60),
        new LeaseRevokeOutcome(9),
        new LeaseUpkeepOutcome(10, 4),
        new AlarmOutcome(11, [new Alarm(3, AlarmKind.NoSpace)]),
    ];

    [Fact]
    public void Every_outcome_survives_as_bytes()
    {
        // Only client sessions keep bytes, and their commands defer no range.
        Assert.Equal(
            typeof(StoreOutcome).Assembly.GetTypes()
                .Where(type => type.IsSubclassOf(typeof(StoreOutcome)) && type != typeof(DeferredRange)).ToHashSet(),
            Outcomes.Select(outcome => outcome.GetType()).ToHashSet());
        foreach (var outcome in Outcomes)
        {
            Assert.Equal(Describe(outcome), Describe(StoreOutcome.FromBytes(outcome.ToBytes())!));
        }
    }

    [Fact]
    public void Damaged_bytes_give_no_outcome_or_another_one_and_never_throw()
    {
        Assert.Null(StoreOutcome.FromBytes(default));
        foreach (var outcome in Outcomes)
        {
            var bytes = outcome.ToBytes().ToArray();
            for (var length = 0; length < bytes.Length; length++)
            {
                Assert.Null(StoreOutcome.FromBytes(bytes.AsMemory(0, length)));
            }
            for (var at = 0; at < bytes.Length; at++)
            {
                var damaged = bytes.ToArray();
                damaged[at] ^= 0xFF;
                StoreOutcome.FromBytes(damaged);
            }
        }
    }

    private static string Describe(StoreOutcome outcome) => outcome.GetType().Name + outcome.Revision + outcome switch
    {
        ErrorOutcome error => $"{error.Error}",
        PutOutcome put => Describe(put.Previous is null ? [] : [put.Previous]),
        DeleteOutcome delete => delete.Deleted + Describe(delete.Previous),
        RangeOutcome range => $"{range.Count} {range.More}" + Describe(range.KeyValues),
        TxnOutcome txn => $"{txn.Succeeded}({string.Join(',', txn.Responses.Select(Describe))})",
        LeaseGrantOutcome grant => $"{grant.Id} {grant.TtlSeconds}",
        LeaseUpkeepOutcome upkeep => $"{upkeep.Ended}",
        AlarmOutcome alarms => string.Join(',', alarms.Alarms),
        _ => "",
    };

    private static string Describe(IEnumerable<StoredKeyValue> keyValues) => string.Join(';', keyValues.Select(keyValue =>
        $"{Encoding.UTF8.GetString(keyValue.Key.Span)}={Encoding.UTF8.GetString(keyValue.Value.Span)} "
        + $"{keyValue.CreateRevision} {keyValue.ModRevision} {keyValue.Version} {keyValue.Lease}"));
}
