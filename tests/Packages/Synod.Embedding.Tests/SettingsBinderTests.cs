using Microsoft.Extensions.Configuration;
using Synod.DependencyInjection;

namespace Synod.Embedding.Tests;

public sealed class SettingsBinderTests
{
    [Fact]
    public void Every_setting_is_read_as_the_binder_of_the_runtime_reads_it()
    {
        var properties = typeof(SynodNodeOptions).GetProperties();
        var configuration = Of([.. properties.Select(static property => property.Name == "Members"
            ? "members:n1=http://a:1"
            : $"{property.Name.ToUpperInvariant()}={(property.PropertyType == typeof(bool) ? "True" : "7")}")]);
        var options = new SynodNodeOptions();
        SettingsBinder.Bind(configuration, options);
        Assert.Equivalent(configuration.Get<SynodNodeOptions>(), options, strict: true);
    }

    [Theory]
    [InlineData("Member:n1=http://a:1", "'Member'")]
    [InlineData("Members=http://a:1", "Members:NAME")]
    [InlineData("Discover:0=a:1", "Discover takes one value")]
    [InlineData("Voters=three", "Voters: \"three\"")]
    [InlineData("HeartbeatInterval=1", "'HeartbeatInterval'")]
    public void A_wrong_setting_is_named(string setting, string message) => Assert.Contains(
        message, Assert.Throws<InvalidOperationException>(() => SettingsBinder.Bind(Of([setting]), new())).Message,
        StringComparison.Ordinal);

    private static IConfiguration Of(string[] settings) => new ConfigurationBuilder().AddCommandLine(settings).Build();
}
