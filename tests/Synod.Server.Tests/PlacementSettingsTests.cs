using Synod.Blobs.Placement;
using Synod.Server.Serving;
using Synod.Server.Serving.Apis;

namespace Synod.Server.Tests;

public sealed class PlacementSettingsTests
{
    private static readonly Dictionary<string, string> Nothing = [];

    [Theory]
    [InlineData("500", 500L)]
    [InlineData("500GB", 500_000_000_000)]
    [InlineData(" 500 gb ", 500_000_000_000)]
    [InlineData("500G", 500_000_000_000)]
    [InlineData("64Gi", 64L << 30)]
    [InlineData("1.5 TiB", 3L << 39)]
    [InlineData("8_000MB", 8_000_000_000)]
    [InlineData("5e+11", 500_000_000_000)]
    [InlineData("1,5TB", null)]
    [InlineData("1,500GB", null)]
    [InlineData("-1GB", null)]
    [InlineData("0", null)]
    [InlineData("", null)]
    [InlineData("GB", null)]
    [InlineData("5GBB", null)]
    [InlineData("80%", null)]
    [InlineData("99999999999TB", null)]
    public void A_size_has_a_decimal_or_binary_unit(string text, long? bytes) =>
        Assert.Equal(bytes, SizeSetting.Parse(text));

    [Fact]
    public void Without_settings_a_member_follows_its_cluster_and_uses_its_whole_disk()
    {
        var options = Read(SettingSources.Gather(Nothing, Nothing, _ => ""));
        Assert.Equal(
            (ContentCopies.Unset, null, "", TimeSpan.FromMinutes(10)),
            (options.Copies, options.CapacityBytes, options.Zone, options.ReplaceAfter));
    }

    [Fact]
    public void Flags_variables_and_the_file_give_the_settings()
    {
        var options = Read(SettingSources.Gather(
            new Dictionary<string, string> { ["config-file"] = "synod.yaml", ["s3-replace-after"] = "1h" },
            new Dictionary<string, string> { ["SYNOD_S3_CAPACITY"] = "500 GB" },
            _ => "s3-copies: 3\nzone: rack 1\n"));
        Assert.Equal(
            (ContentCopies.Three, 500_000_000_000, "rack 1", TimeSpan.FromHours(1)),
            (options.Copies, options.CapacityBytes, options.Zone, options.ReplaceAfter));
    }

    [Fact]
    public void All_turns_three_copies_off() => Assert.Equal(ContentCopies.All, Read(Flag("s3-copies", "ALL")).Copies);

    [Theory]
    [InlineData("s3-copies", "2", "neither 3 nor all")]
    [InlineData("s3-capacity", "500", "at least 4MiB")]
    [InlineData("s3-capacity", "1,5TB", "1.5TiB")]
    [InlineData("s3-replace-after", "10", "such as 30s or 10m")]
    [InlineData("zone", "a\nb", "one line")]
    public void A_mistake_is_refused_with_its_flag_and_the_remedy(string flag, string value, string remedy)
    {
        Assert.Null(ServeOptionsReader.Read(Flag(flag, value), out var errors));
        Assert.StartsWith($"--{flag}: ", Assert.Single(errors), StringComparison.Ordinal);
        Assert.Contains(remedy, errors[0], StringComparison.Ordinal);
    }

    [Fact]
    public void Three_copies_are_refused_with_discovery()
    {
        var flags = new Dictionary<string, string> { ["s3-copies"] = "3", ["discover"] = "localhost:2380" };
        Assert.Null(ServeOptionsReader.Read(SettingSources.Gather(flags, Nothing, _ => ""), out var errors));
        Assert.Contains(errors, static e => e.StartsWith("--s3-copies: 3 does not work", StringComparison.Ordinal));
    }

    private static SettingSources Flag(string name, string value) =>
        SettingSources.Gather(new Dictionary<string, string> { [name] = value }, Nothing, _ => "");

    private static PlacementOptions Read(SettingSources sources)
    {
        ServeOptionsReader.Read(sources, out var errors);
        Assert.Empty(errors);
        return S3Descriptor.ForRestore(new ServeOptionsReader(sources)).Blobs!.Placement;
    }
}
