using System.Net;
using Synod.Hosting.Discovery;

namespace Synod.Hosting.Tests;

public sealed class DnsSourceTests
{
    [Theory]
    [InlineData("dns://SERVER/shop.test:7", "127.0.0.2:1 [::1]:2", "https://127.0.0.2:7")]
    [InlineData("DNS://SERVER/shop.test", "[::1]:2", "https://[::1]:2380")]
    [InlineData("srv://SERVER/_a._tcp.test.", "127.0.0.2:1 127.0.0.3:2", "https://127.0.0.2:1 https://127.0.0.3:2")]
    [InlineData("dns://SERVER/shop.test:7", "", "")]
    [InlineData(" 127.0.0.4:1 , https://[::1]:2/,\r\n", "", "https://127.0.0.4:1 https://[::1]:2")]
    public async Task A_name_gives_the_addresses_of_its_instances(string setting, string instances, string found)
    {
        using var names = new TestNameServer();
        names.Instances = [.. instances.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(IPEndPoint.Parse)];
        Assert.True(DnsSource.TryParse(setting.Replace("SERVER", $"{names.Address}"), out var source, out _));
        Assert.Equal(found, string.Join(' ', await source.FindAsync(default)));
    }

    [Fact]
    public async Task A_failure_of_the_name_server_is_no_empty_list()
    {
        using var names = new TestNameServer { Instances = null };
        Assert.True(DnsSource.TryParse($"dns://{names.Address}/shop.test", out var source, out _));
        await Assert.ThrowsAnyAsync<IOException>(() => source.FindAsync(default));
    }

    [Theory]
    [InlineData("")]
    [InlineData("shop:0")]
    [InlineData("srv:shop:80")]
    [InlineData("dns://shop:80")]
    [InlineData("zmq+tcp://shop:80")]
    [InlineData("0.0.0.0:80")]
    [InlineData("a:80 b:80")]
    public void Other_texts_are_refused(string setting)
    {
        Assert.False(DnsSource.TryParse(setting, out _, out var problem));
        Assert.Contains("write NAME:PORT", problem);
    }
}
