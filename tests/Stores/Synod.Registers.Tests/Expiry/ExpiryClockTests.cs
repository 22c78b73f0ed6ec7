using System.Text;
using Synod.Paxos;
using Synod.Registers.Contents;
using Synod.Registers.Expiry;

namespace Synod.Registers.Tests.Expiry;

public sealed class ExpiryClockTests
{
    private static readonly Instant Start = new(1_000_000_000);

    private readonly ExpiryClock _clock = new(0);

    public ExpiryClockTests() => _clock.Resume(Start, 0);

    private void Accept(string key, ulong timeToLive, ulong stamp)
    {
        var bytes = Encoding.UTF8.GetBytes(key);
        _clock.Accepted(Start, bytes, KeyHash.Of(bytes), new ContentHead(timeToLive != 0, 1, timeToLive, stamp, 0, 0));
    }

    [Fact]
    public void Deleted_registers_use_no_memory_until_their_time_to_live_ends()
    {
        const ulong Day = 24 * 3600 * 1000;
        Accept("stays", 1000, 1);
        for (var i = 0UL; i < 100_000; i++)
        {
            Accept($"key{i}", Day, i + 2);
            Accept($"key{i}", 0, 0);
            Assert.InRange(_clock.Count, 1, 3000);
        }
        Assert.Equal(Start + TimeSpan.FromSeconds(1), _clock.Next);
    }

    [Fact]
    public void Each_register_expires_once_at_its_last_time_to_live()
    {
        for (var i = 0UL; i < 20_000; i++)
        {
            // The times to live become shorter and longer, so the queue has many obsolete items.
            Accept($"key{i % 100}", 1000 + (i * 7919 % 5000), i + 1);
        }
        for (var i = 0UL; i < 100; i++)
        {
            Accept($"key{i}", 1000 + i, 100_000 + i);
        }
        for (var i = 0UL; i < 100; i++)
        {
            var now = Start + TimeSpan.FromMilliseconds(1000 + i);
            Assert.True(_clock.TryTakeExpired(now, TimeSpan.FromHours(1), out var key, out _, out var isFirst));
            Assert.Equal(($"key{i}", true), (Encoding.UTF8.GetString(key.Span), isFirst));
            Assert.False(_clock.TryTakeExpired(now, TimeSpan.FromHours(1), out _, out _, out _));
        }
    }
}
