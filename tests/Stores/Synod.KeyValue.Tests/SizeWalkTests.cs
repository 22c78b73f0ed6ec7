using Synod.KeyValue.Access;
using Synod.KeyValue.Reads;

namespace Synod.KeyValue.Tests;

public sealed class SizeWalkTests
{
    private readonly TestStore _store = new();
    private readonly List<string> _seen = [];

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(1000)]
    public void Each_version_of_the_range_is_visited_once_whatever_the_slices_are(int slice)
    {
        Run(new Put("a", "outside"), new Put("b/1", "x"), new Put("b/1", "yy"), new Put("b/1", "zzz"));
        Run(new Put("b/2", "gone"), new Delete("b/2"), new Put("c", "outside"));
        var walk = WalkOf("b/");

        for (var before = 0; !_store.Store.Measure(walk, slice); before = _seen.Count)
        {
            Assert.Equal(slice, _seen.Count - before);
        }

        Assert.Equal(["b/1 6 now", "b/1 5", "b/1 4", "b/2 3", "b/2 7"], _seen);
    }

    [Fact]
    public void A_version_that_is_freed_and_reused_between_two_slices_is_not_followed()
    {
        Run(new Put("a", "1"), new Put("a", "22"), new Put("a", "333"), new Put("b", "4444"));
        var walk = WalkOf("");
        Assert.False(_store.Store.Measure(walk, 1));

        Run(new CompactAt(_store.Store.CurrentRevision), new Put("c", "5"), new Put("d", "6"));

        Assert.True(_store.Store.Measure(walk, 100));
        Assert.Equal(["a 4 now", "b 5 now", "c 2 now", "d 2 now"], _seen);
    }

    [Fact]
    public void The_readable_ranges_have_exactly_the_keys_that_a_user_may_read()
    {
        var random = new Random(1);
        for (var round = 0; round < 500; round++)
        {
            var rights = new Rights([.. Enumerable.Range(0, 3).Select(_ => Grant())]);
            var prefix = Name(least: 0);
            var ranges = rights.ReadableWith(GrantStore.Keys, prefix).ToList();
            for (var trial = 0; trial < 30; trial++)
            {
                var key = Name(least: 1);
                Assert.Equal(
                    key.StartsWith(prefix) && rights.MayRead(key) ? 1 : 0,
                    ranges.Count(range => key.SequenceCompareTo(range.First) >= 0 && !range.IsPast(key)));
            }
        }

        byte[] Name(int least) => random.GetItems<byte>([0, 1, 2, 255], random.Next(least, 4));

        KeyGrant Grant()
        {
            var (first, end) = (Name(least: 1), Name(least: 0));
            var mode = random.Next(4) == 0 ? AccessMode.Write : AccessMode.Read;
            return new(mode, first, new KeyInterval(first, end).IsEmpty ? [] : end) { Store = GrantStore.Keys };
        }
    }

    private void Run(params Operation[] operations) => Array.ForEach(operations, operation => _store.Run(operation));

    private SizeWalk WalkOf(string prefix) => new(
        NameRange.Of(Operation.Bytes(prefix)),
        (key, bytes, isCurrent) => _seen.Add($"{Operation.Text(key)} {bytes}{(isCurrent ? " now" : "")}"));
}
