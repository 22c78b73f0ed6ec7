using Synod.KeyValue.Commands;

namespace Synod.KeyValue.Tests;

/// <summary>Lease commands from logs of data directory format 1, where the time in the decrees was the clock.</summary>
public class FirstFormatLeaseTests
{
    private const ulong Second = 1_000_000;

    private readonly TestStore _store = new();

    [Fact]
    public void A_lease_ends_by_the_time_in_the_decrees()
    {
        At(10);
        _store.Run(new Grant(7, 5));
        _store.Run(new Put("a", "", 7));
        At(14);
        Expire(deadline: 15);
        Assert.Equal("a", _store.Keys());
        At(16);
        Expire(deadline: 14);
        Assert.Equal("a", _store.Keys());
        Expire(deadline: 15);
        Assert.Equal("", _store.Keys());
        Assert.Equal(3, _store.Store.CurrentRevision);
    }

    [Fact]
    public void A_renewal_counts_only_before_the_deadline()
    {
        At(10);
        _store.Run(new Grant(7, 5));
        _store.Run(new Put("a", "", 7));
        At(14);
        Renew(7);
        At(18);
        Expire(deadline: 18);
        Assert.Equal("a", _store.Keys());
        At(19);
        Renew(7);
        Expire(deadline: 19);
        Assert.Equal("", _store.Keys());
    }

    [Fact]
    public void After_the_last_decree_of_the_first_format_its_commands_end_no_lease()
    {
        At(10);
        _store.Run(new Grant(7, 5));
        _store.Run(new Put("a", "", 7));
        At(16);
        _store.Store.DecreeTime = null;
        var sum = _store.Store.EffectSum;
        Expire(deadline: 15);
        Renew(7);
        Assert.Equal("a", _store.Keys());
        Assert.Equal(sum, _store.Store.EffectSum);
    }

    private void At(ulong seconds) => _store.Store.DecreeTime = seconds * Second;

    private void Renew(byte lease) =>
        _store.Run([CommandFormat.Version, (byte)CommandKind.FirstFormatRenew, 1, (byte)(lease * 2)]);

    private void Expire(ulong deadline)
    {
        var command = new List<byte> { CommandFormat.Version, (byte)CommandKind.FirstFormatExpire };
        for (deadline *= Second; deadline >= 0x80; deadline >>= 7)
        {
            command.Add((byte)(deadline | 0x80));
        }
        command.Add((byte)deadline);
        _store.Run([.. command]);
    }
}
