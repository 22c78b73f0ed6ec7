using Synod.Contracts.Messages;
using Synod.Paxos;
using Synod.Registers.Contents;
using Synod.Registers.Expiry;

namespace Synod.Registers.Tests.Expiry;

public sealed class AgeRunsTests
{
    private static readonly Instant Now = default(Instant) + TimeSpan.FromHours(1);

    [Fact]
    public void A_run_gives_no_count_that_is_too_high_and_loses_a_thousandth_at_most()
    {
        var clock = ClockOf([.. Enumerable.Range(1, 5000).Select(static i => (i, (i * 100) + (i * 7919 % 300)))]);
        var own = new AgeRuns(clock, Now);
        var runs = own.Describe();

        Assert.InRange(runs.Count, 100, 200);
        Assert.Equal(5000, own.Match(runs).Count(
            each => each.Least / clock.CountOf(Now, each.Entry) is >= 0.999 and <= 1));
    }

    [Fact]
    public void A_young_key_does_not_get_the_count_of_the_run_around_its_stamp()
    {
        var runs = new AgeRuns(ClockOf((1, 0), (3, 0), (5, 60_000)), Now).Describe();

        var matched = new AgeRuns(ClockOf((1, 0), (2, 3_000_000), (3, 0), (5, 90_000), (6, 0)), Now).Match(runs);

        Assert.Equal([null, null, null, TimeSpan.FromMinutes(59), null], matched.Select(static each => each.Least));
    }

    [Fact]
    public void A_run_travels_in_sixteen_bytes()
    {
        var clock = ClockOf([.. Enumerable.Range(1, 5000).Select(static i => (i * 500, i * 700))]);
        var runs = new AgeRuns(clock, Now).Describe();

        Assert.InRange(Encode(runs).Length, 1, 16 * runs.Count);
        Assert.Equal(runs, Decode(Encode(runs)));
    }

    [Fact]
    public void The_encoding_keeps_any_borders_and_rounds_counts_down()
    {
        var sent = TimeSpan.FromMicroseconds(1999);
        List<AgeRun> runs = [new(5, 9, 1, sent), new(5, 5, 2, sent), new(10, ulong.MaxValue, ulong.MaxValue, sent)];

        Assert.Equal(
            runs.Select(static run => run with { Least = TimeSpan.FromMilliseconds(1) }), Decode(Encode(runs)));
    }

    [Fact]
    public void Malformed_runs_are_refused()
    {
        var run = new AgeRun(1, 2, 3, TimeSpan.FromHours(1));
        var bytes = Encode([run]);

        Assert.All(Enumerable.Range(0, bytes.Length), length => Assert.Null(Decode(bytes[..length])));
        Assert.Null(Decode(Encode([run with { Least = TimeSpan.MaxValue }])));
        Assert.Null(Decode(Encode([.. Enumerable.Repeat(run, AgeRuns.RunsMax + 1)])));
    }

    private static byte[] Encode(List<AgeRun> runs)
    {
        var writer = new ByteWriter();
        AgeRunCodec.Write(writer, runs);
        return writer.Span.ToArray();
    }

    private static List<AgeRun>? Decode(byte[] bytes)
    {
        var reader = new ByteReader(bytes);
        return AgeRunCodec.TryRead(ref reader);
    }

    private static ExpiryClock ClockOf(params (int Round, int AcceptedAtMilliseconds)[] keys)
    {
        var clock = new ExpiryClock(0);
        foreach (var (round, acceptedAt) in keys)
        {
            var key = BitConverter.GetBytes(round);
            var stamp = ExpiryStamp.Of(new Ballot((ulong)round, new NodeId(1), 1));
            var head = new ContentHead(true, 1, TimeSpan.MillisecondsPerDay, stamp, 0, 0);
            clock.Accepted(default(Instant) + TimeSpan.FromMilliseconds(acceptedAt), key, KeyHash.Of(key), head);
        }
        return clock;
    }
}
