using System.Text;
using Synod.Contracts.Index;
using Synod.Contracts.Memory;

namespace Synod.Contracts.Tests.Index;

/// <summary>The index compared with a <see cref="SortedSet{T}"/>.</summary>
public class KeyIndexTests
{
    private readonly ByteSlabs _bytes = new();
    private readonly KeyIndex _index;
    private readonly SortedSet<string> _expected = new(StringComparer.Ordinal);

    public KeyIndexTests() => _index = new KeyIndex(_bytes);

    [Fact]
    public void Ascending_keys_fill_the_leaves()
    {
        for (var i = 0; i < 20_000; i++)
        {
            Add($"key{i:d8}");
        }
        Verify();
        Assert.InRange(_index.AllocatedBytes, 0, 20_000 * 30);
    }

    [Fact]
    public void Descending_keys_are_found()
    {
        for (var i = 20_000; i > 0; i--)
        {
            Add($"key{i:d8}");
        }
        Verify();
    }

    [Theory]
    [Trait("Category", "Slow")]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Keys_are_added_and_removed_in_any_order(int seed)
    {
        var random = new Random(seed);
        for (var round = 0; round < 6; round++)
        {
            for (var i = 0; i < 8000; i++)
            {
                Add(RandomKey(random));
            }
            Verify();
            string[] some = [.. _expected];
            random.Shuffle(some);
            foreach (var key in some[..(some.Length * (round % 2 == 0 ? 9 : 5) / 10)])
            {
                Remove(key);
            }
            Verify();
        }
        // Adjacent keys are removed in one sweep, so entire nodes become empty, from either side and in the middle.
        string[] left = [.. _expected];
        foreach (var key in left[(left.Length / 4)..(left.Length / 2)].Concat(left[(left.Length / 2)..].Reverse()))
        {
            Remove(key);
        }
        Verify();
        foreach (var key in left[..(left.Length / 4)])
        {
            Remove(key);
        }
        Verify();
        Assert.Equal(0, _index.Keys);
        Assert.Equal(0, _bytes.UsedBytes);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public void Deep_trees_of_very_similar_keys_stay_in_order()
    {
        string common = new('p', 300);
        for (var i = 0; i < 300_000; i++)
        {
            Add(common + (char)(i % 251) + (char)(i / 251 % 251) + (char)(i / 63001) + "\0\0");
        }
        Verify();
    }

    [Fact]
    public void Keys_outside_the_common_prefix_of_all_others_find_their_place()
    {
        for (var i = 0; i < 10_000; i++)
        {
            Add($"/registry/pods/{i:d8}");
        }
        string[] outside = ["/", "/registry/pods", "/registry/nodes/a", "/registry/pods/1", "/registry/secrets/a", "z"];
        foreach (var key in outside)
        {
            Add(key);
            Assert.Equal(_expected.ToList().IndexOf(key), _index.LiveBefore(Encoding.Latin1.GetBytes(key)));
        }
        Verify();
        foreach (var key in _expected.Except(outside).ToList())
        {
            Remove(key);
        }
        Verify();
    }

    [Fact]
    public void A_nearby_search_equals_a_full_search_while_leaves_are_split_and_removed()
    {
        var random = new Random(4);
        for (var i = 0; i < 10_000; i++)
        {
            var key = $"key{i + random.Next(200):d8}";
            var bytes = Encoding.Latin1.GetBytes(key);
            var position = _index.LocateNearby(bytes);
            Assert.Equal(!_expected.Add(key), position.Found);
            if (!position.Found)
            {
                _index.Insert(position, _bytes.Store(bytes), 1);
            }
            Assert.Equal(_index.LocateNearby(bytes), _index.Locate(bytes));
        }
        Verify();
        foreach (var key in _expected.ToArray())
        {
            Remove(key);
            var bytes = Encoding.Latin1.GetBytes(key);
            Assert.Equal(_index.LocateNearby(bytes), _index.Locate(bytes));
        }
    }

    private static string RandomKey(Random random)
    {
        var length = random.Next(1, 12);
        var key = new char[length];
        for (var i = 0; i < length; i++)
        {
            key[i] = random.Next(3) switch { 0 => '\0', 1 => 'a', _ => (char)random.Next(250, 256) };
        }
        return random.Next(3) == 0 ? new string(key) : "/registry/" + new string(key);
    }

    private void Add(string key)
    {
        var bytes = Encoding.Latin1.GetBytes(key);
        var position = _index.Locate(bytes);
        Assert.Equal(!_expected.Add(key), position.Found);
        if (!position.Found)
        {
            _index.Insert(position, _bytes.Store(bytes), 1);
        }
    }

    private void Remove(string key)
    {
        var position = _index.Locate(Encoding.Latin1.GetBytes(key));
        Assert.True(position.Found);
        _expected.Remove(key);
        var bytes = _index.Leaf(position.Leaf).Keys[position.Slot];
        _index.SetNewest(position, 1, live: false);
        _index.Remove(position);
        _bytes.Free(bytes);
    }

    private void Verify()
    {
        Assert.Equal(_expected.Count, _index.Keys);
        Assert.Equal(_expected.Count, _index.LiveKeys);
        long before = 0;
        var walk = _index.Seek([0]);
        foreach (var key in _expected)
        {
            var bytes = Encoding.Latin1.GetBytes(key);
            Assert.Equal(key, Encoding.Latin1.GetString(_index.KeyAt(walk)));
            walk = walk.Slot + 1 < _index.Leaf(walk.Leaf).Count
                ? walk with { Slot = walk.Slot + 1 }
                : new KeyPosition(_index.Leaf(walk.Leaf).Next, 0, false);
            if (before % 7 == 0)
            {
                Assert.True(_index.Locate(bytes).Found);
                Assert.Equal(before, _index.LiveBefore(bytes));
                byte[] after = [.. bytes, 0, 0, 0];
                Assert.Equal(_expected.Contains(key + "\0\0\0"), _index.Locate(after).Found);
            }
            before++;
        }
        Assert.Equal(0u, walk.Leaf);
    }
}
