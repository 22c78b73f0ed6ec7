using System.Buffers.Binary;
using System.Globalization;
using Synod.Storage.Bolt;

namespace Synod.Storage.Tests;

public sealed class BoltFileTests
{
    private const int PageBytes = 4096;

    private sealed class Bucket(string name) : SortedDictionary<string, byte[]>(StringComparer.Ordinal)
    {
        public string Name { get; } = name;
    }

    [Fact]
    [Trait("Category", "Slow")]
    public void A_file_reads_back_as_it_was_written()
    {
        for (var seed = 0; seed < 20; seed++)
        {
            var buckets = RandomBuckets(seed);
            var bytes = Write(buckets);
            var file = new BoltFile(SourceOf(bytes), bytes.Length);
            Assert.Equal(
                buckets.Select(bucket => bucket.Name).Order(StringComparer.Ordinal),
                file.Buckets.Select(bucket => bucket.Name));
            foreach (var bucket in buckets)
            {
                var read = file.Buckets.Single(one => one.Name == bucket.Name);
                var elements = new List<(string Key, byte[] Value)>();
                file.Visit(read, (key, value) => elements.Add((Convert.ToHexString(key), value.ToArray())));
                Assert.Equal(bucket.Keys, elements.Select(element => element.Key));
                Assert.All(bucket.Values.Zip(elements), pair => Assert.Equal(pair.First, pair.Second.Value));
                Assert.Equal(bucket.Count == 0 ? "" : bucket.Keys.Last(), Convert.ToHexString(file.LastKey(read)));
            }
        }
    }

    [Fact]
    public void A_branch_below_the_root_has_two_children_at_least()
    {
        // Otherwise a delete makes bbolt panic. These numbers of leaves exceed one branch by one leaf or a few.
        var random = new Random(1);
        for (var leaves = 100; leaves < 300; leaves += random.Next(1, 9))
        {
            var bytes = Write([BucketOf("b", leaves, new byte[PageBytes / 2 + 1])]);
            for (var at = 3 * PageBytes; at < bytes.Length; at += PageBytes)
            {
                var isBranch = bytes[at + 8] == BoltFormat.BranchPage;
                var children = BinaryPrimitives.ReadUInt16LittleEndian(bytes.AsSpan(at + 10));
                Assert.True(!isBranch || children >= 2, $"{leaves} leaves");
            }
        }
    }

    [Fact]
    public void The_memory_of_the_writer_does_not_depend_on_the_size_of_the_file()
    {
        var most = 0;
        Write([BucketOf("b", 20_000, new byte[100])], waiting => most = Math.Max(most, waiting));
        Assert.InRange(most, 1, 8 * PageBytes);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public void Reading_a_damaged_file_returns_ordered_elements_or_a_reason()
    {
        var refused = 0;
        byte[][] files = [.. Enumerable.Range(0, 20).Select(seed => Write(RandomBuckets(seed)))];
        for (var seed = 0; seed < 1000; seed++)
        {
            var random = new Random(seed);
            byte[] bytes = [.. files[seed % files.Length]];
            for (var changes = random.Next(1, 4); changes > 0; changes--)
            {
                // Changes in page headers and element tables, and extreme values, do the most harm.
                var page = random.Next(bytes.Length / PageBytes) * PageBytes;
                var at = page + (random.Next(3) > 0 ? random.Next(200) : random.Next(PageBytes));
                bytes[at] = random.Next(3) switch { 0 => 0, 1 => 0xFF, _ => (byte)random.Next(256) };
            }
            FixMeta(bytes);
            var length = random.Next(10) == 0 ? random.Next(bytes.Length) : bytes.Length;
            refused += IsRefused(bytes, length) ? 1 : 0;
        }
        Assert.InRange(refused, 250, 999);
    }

    [Fact]
    public void Pages_that_refer_to_each_other_in_a_cycle_are_refused()
    {
        var bytes = Write([BucketOf("b", 9, new byte[PageBytes])]);
        var branch = Enumerable.Range(0, bytes.Length / PageBytes)
            .First(page => bytes[page * PageBytes + 8] == BoltFormat.BranchPage);
        BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(branch * PageBytes + 16 + 8), branch);
        var file = new BoltFile(SourceOf(bytes), bytes.Length);
        Assert.Throws<BoltDamageException>(() => file.Visit(file.Buckets[0], (_, _) => { }));
    }

    [Fact]
    public void Elements_that_share_their_bytes_are_refused()
    {
        // A page of 2 MiB could otherwise hold 65,535 values of 1 MiB each.
        var bytes = Write([BucketOf("b", 40, new byte[40])]);
        var root = (int)new BoltFile(SourceOf(bytes), bytes.Length).Buckets[0].Root;
        Assert.False(IsRefused(bytes, bytes.Length));
        for (var i = 0; i < 40; i++)
        {
            var element = (root * PageBytes) + BoltFormat.PageHeaderBytes + (i * BoltFormat.ElementBytes);
            BinaryPrimitives.WriteInt32LittleEndian(bytes.AsSpan(element + 12), 1000); // The length of the value.
        }
        Assert.True(IsRefused(bytes, bytes.Length));
    }

    private static bool IsRefused(byte[] bytes, int length)
    {
        try
        {
            var file = new BoltFile(SourceOf(bytes), length);
            foreach (var bucket in file.Buckets)
            {
                byte[] last = [];
                file.Visit(bucket, (key, _) =>
                {
                    Assert.True(key.SequenceCompareTo(last) > 0);
                    last = key.ToArray();
                });
                file.LastKey(bucket);
            }
            return false;
        }
        catch (BoltDamageException)
        {
            return true;
        }
    }

    /// <summary>Corrects the checksums of the meta pages. Otherwise no test case would get past them.</summary>
    private static void FixMeta(byte[] bytes)
    {
        for (var page = 0; page < 2; page++)
        {
            var record = bytes.AsSpan(page * PageBytes + BoltFormat.PageHeaderBytes);
            new BoltMeta(
                BinaryPrimitives.ReadUInt32LittleEndian(record[8..]),
                BinaryPrimitives.ReadUInt64LittleEndian(record[16..]), 2,
                BinaryPrimitives.ReadUInt64LittleEndian(record[40..]), (ulong)page).Write(record);
        }
    }

    private static BoltSource SourceOf(byte[] bytes) =>
        (offset, into) => bytes.AsSpan((int)offset, into.Length).CopyTo(into);

    private static List<Bucket> RandomBuckets(int seed)
    {
        var random = new Random(seed);
        return [.. Enumerable.Range(0, random.Next(1, 5)).Select(number =>
        {
            var bucket = new Bucket("bucket " + number.ToString(CultureInfo.InvariantCulture));
            var count = random.Next(6) switch { 0 => 0, 1 => 3, 2 => 1500, _ => random.Next(200) };
            for (; count > 0; count--)
            {
                var key = new byte[random.Next(1, random.Next(20) == 0 ? 700 : 18)];
                var value = new byte[random.Next(30) == 0 ? random.Next(20_000) : random.Next(100)];
                random.NextBytes(key);
                random.NextBytes(value);
                bucket[Convert.ToHexString(key)] = value;
            }
            return bucket;
        })];
    }

    private static Bucket BucketOf(string name, int elements, byte[] value)
    {
        var bucket = new Bucket(name);
        for (var i = 0; i < elements; i++)
        {
            bucket.Add(i.ToString("X8", CultureInfo.InvariantCulture), value);
        }
        return bucket;
    }

    private static byte[] Write(IReadOnlyList<Bucket> buckets, Action<int>? waiting = null)
    {
        var extent = WriteTo(new BoltWriter(), buckets, null);
        var file = new MemoryStream();
        var writer = new BoltWriter(extent);
        WriteTo(writer, buckets, () =>
        {
            waiting?.Invoke(writer.Waiting);
            file.Write(writer.Take());
        });
        Assert.Equal(extent.Bytes, file.Length);
        return file.ToArray();
    }

    private static BoltExtent WriteTo(BoltWriter writer, IReadOnlyList<Bucket> buckets, Action? take)
    {
        foreach (var bucket in buckets)
        {
            writer.BeginBucket(bucket.Name);
            foreach (var (key, value) in bucket)
            {
                var into = writer.Add(Convert.FromHexString(key), value.Length);
                value.AsSpan(0, into.Length).CopyTo(into);
                take?.Invoke();
            }
            writer.EndBucket();
        }
        var extent = writer.End();
        take?.Invoke();
        return extent;
    }
}
