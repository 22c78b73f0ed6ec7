using Synod.Paxos;
using Synod.Registers.Contents;

namespace Synod.Registers.Tests.Contents;

public sealed class RegisterContentTests
{
    private static KeptChange Kept(uint node, ulong sequence, string outcome, uint incarnation = 1) => new(
        new ChangeId(new NodeId(node), incarnation, sequence), KeptStatus.Done, Value.FromText(outcome).Bytes);

    private static string Text(in KeptChange kept) =>
        $"{kept.Id.Node.Number}.{kept.Id.Incarnation}.{kept.Id.Sequence}={new Value(kept.Outcome)}";

    private static string[] Texts(RegisterContent content) => [.. content.Kept.ToArray().Select(kept => Text(kept))];

    [Fact]
    public void A_value_contains_all_fields()
    {
        var content = new RegisterContent { Version = ulong.MaxValue / 3, Payload = Value.FromText("payload").Bytes };
        content.SetTimeToLive(TimeSpan.FromMilliseconds(0.5), 77);
        content.Keep(Kept(1, 1UL << 60, ""), 0);
        content.Keep(Kept(uint.MaxValue, 2, "outcome"), 0);
        var read = new RegisterContent();
        Assert.True(read.TryRead(content.Write()));
        Assert.Equal((content.Version, 1UL, 77UL), (read.Version, read.TimeToLive, read.ExpiryStamp));
        Assert.Equal("payload", new Value(read.Payload!.Value).ToString());
        Assert.Equal([$"1.1.{1UL << 60}=", $"{uint.MaxValue}.1.2=outcome"], Texts(read));
        read.Delete();
        Assert.True(content.TryRead(read.Write()));
        Assert.Null(content.Payload);
        Assert.Equal(0UL, content.TimeToLive);
    }

    [Fact]
    public void Only_outcomes_that_a_client_can_still_need_are_kept()
    {
        var content = new RegisterContent();
        content.Keep(Kept(1, 5, "a"), 5);
        content.Keep(Kept(2, 5, "b"), 5);
        content.Keep(Kept(1, 7, "c"), 5);
        Assert.Equal(["1.1.5=a", "2.1.5=b", "1.1.7=c"], Texts(content));
        content.Keep(Kept(1, 8, "d"), 7);
        Assert.Equal(["2.1.5=b", "1.1.7=c", "1.1.8=d"], Texts(content));
        content.Keep(Kept(1, 9, "e", incarnation: 2), 0);
        Assert.Equal(["2.1.5=b", "1.2.9=e"], Texts(content));
    }

    [Fact]
    public void The_oldest_outcomes_are_removed_above_a_limit_but_not_the_changes()
    {
        var content = new RegisterContent { OutcomeBytesMax = 5 };
        content.Keep(Kept(1, 5, "aa"), 0);
        content.Keep(Kept(2, 5, "bb") with { Status = KeptStatus.NotDone, Outcome = default }, 0);
        content.Keep(Kept(3, 5, "ccc"), 0);
        content.Keep(Kept(1, 6, "d"), 0);
        content.Keep(Kept(2, 6, "eeeeee"), 0);
        Assert.Equal(6, content.KeptBytes);
        var read = new RegisterContent();
        Assert.True(read.TryRead(content.Write()));
        Assert.Equal(["1.1.5=", "2.1.5=", "3.1.5=", "1.1.6=", "2.1.6=eeeeee"], Texts(read));
        Assert.Equal(
            [
                KeptStatus.OutcomeRemoved, KeptStatus.NotDone, KeptStatus.OutcomeRemoved, KeptStatus.OutcomeRemoved,
                KeptStatus.Done,
            ],
            read.Kept.ToArray().Select(static kept => kept.Status));
    }

    [Fact]
    public void Changes_of_former_members_are_forgotten()
    {
        var content = new RegisterContent();
        content.Keep(Kept(1, 5, "a"), 5);
        content.Keep(Kept(4, 5, "b"), 5);
        content.Keep(Kept(3, 7, "c"), 5);
        content.ForgetFormer(Configuration.OfMajority(3));
        Assert.Equal(["1.1.5=a", "3.1.7=c"], Texts(content));
    }

    [Fact]
    public void A_damaged_value_is_refused_and_never_throws()
    {
        var content = new RegisterContent { Version = 300, Payload = Value.FromText("x").Bytes };
        content.SetTimeToLive(TimeSpan.FromSeconds(1), 77);
        content.Keep(Kept(1, 5, "outcome"), 0);
        var value = content.Write().Bytes.ToArray();
        for (var length = 0; length < value.Length - 1; length++)
        {
            Assert.False(content.TryRead(new Value(value.AsMemory(0, length))));
        }
        for (var place = 0; place < value.Length; place++)
        {
            for (var b = 0; b < 256; b++)
            {
                var damaged = value.ToArray();
                damaged[place] = (byte)b;
                content.TryRead(new Value(damaged));
            }
        }
    }
}
