using System.Buffers.Binary;
using Synod.Engine.Apply;
using Synod.Engine.Snapshots;
using Synod.KeyValue;
using Synod.Paxos;
using Synod.Storage.Snapshots;

namespace Synod.Engine.Tests;

/// <summary>A faulty peer's snapshot: all checksums are right, and one number in it is a boundary number.</summary>
public sealed class BoundarySnapshotTests
{
    private static readonly ulong[] Numbers =
        [0, 1, int.MaxValue, 1UL << 31, uint.MaxValue, 1UL << 62, long.MaxValue, 1UL << 63, ulong.MaxValue - 1,
        ulong.MaxValue];

    [Fact]
    [Trait("Category", "Slow")]
    public void No_number_in_a_snapshot_with_right_checksums_makes_the_installer_throw()
    {
        var random = new Random(1);
        for (var seed = 0; seed < 2; seed++)
        {
            var chunks = ChunksOf(seed);
            for (var i = 0; i < 4000; i++)
            {
                var at = random.Next(chunks.Count);
                var (kind, sound) = chunks[at];
                var changed = sound.ToArray();
                var width = new[] { 1, 4, 8 }[random.Next(3)];
                if (changed.Length >= width)
                {
                    var number = new byte[sizeof(ulong)];
                    BinaryPrimitives.WriteUInt64LittleEndian(number, Numbers[random.Next(Numbers.Length)]);
                    number.AsSpan(0, width).CopyTo(changed.AsSpan(random.Next(changed.Length - width + 1)));
                }
                chunks[at] = (kind, changed);
                Install(chunks, $"seed {seed}, change {i} in chunk {at} of kind {kind}");
                chunks[at] = (kind, sound);
            }
        }
    }

    private static void Install(List<(byte Kind, byte[] Payload)> chunks, string what)
    {
        var chain = SnapshotChunk.FirstChain;
        var installer = new StateInstaller(new OrderedStore());
        try
        {
            foreach (var (kind, payload) in chunks)
            {
                installer.Take(SnapshotChunk.Seal(kind, SnapshotHeader.FormatVersion, payload, ref chain));
            }
            installer.End();
        }
        catch (Exception e)
        {
            Assert.Fail($"{what}: {e}");
        }
    }

    private static List<(byte Kind, byte[] Payload)> ChunksOf(int seed)
    {
        var driver = new StateDriver(seed);
        var state = new ReplicatedState(0, new OrderedStore());
        for (var i = 0; i < 100; i++)
        {
            state.Apply(driver.Next(), static _ => false);
        }
        var cursor = state.OpenCursor(1, Configuration.OfMajority(3));
        var bytes = new List<byte>();
        while (!cursor.IsAtEnd)
        {
            bytes.AddRange(cursor.Next(512));
        }
        var all = bytes.ToArray();
        var chunks = new List<(byte, byte[])>();
        for (var at = 0; at < all.Length;)
        {
            var length = SnapshotChunk.LengthOf(all.AsSpan(at));
            chunks.Add((all[at + 4], all[(at + SnapshotChunk.HeaderBytes)..(at + length)]));
            at += length;
        }
        return chunks;
    }
}
