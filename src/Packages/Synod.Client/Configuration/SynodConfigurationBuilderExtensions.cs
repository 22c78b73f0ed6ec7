using Synod.Client.Configuration;
using Synod.Client.Keys;

#pragma warning disable IDE0130 // Where .NET developers look for it.
namespace Microsoft.Extensions.Configuration;
#pragma warning restore IDE0130

/// <summary>Adds keys of the cluster to the configuration of an application.</summary>
public static class SynodConfigurationBuilderExtensions
{
    /// <summary>
    /// Adds all keys with a prefix: <c>config/Shop/Limit</c> becomes <c>Shop:Limit</c>. Changes arrive while the
    /// application runs. The first start waits for them, for one request timeout at most. Later starts have the last
    /// values at once, also without a majority of the servers. If an <c>IOptionsMonitor</c> in use refuses a change,
    /// the error is logged and the last good values stay.
    /// </summary>
    /// <param name="builder">The configuration.</param>
    /// <param name="prefix">The prefix. If it ends with a letter or a digit, a slash is added.</param>
    /// <param name="copyPath">The file for the last values; by default <c>synod-PREFIX.cache</c>.</param>
    public static IConfigurationBuilder AddSynod(
        this IConfigurationBuilder builder, string prefix = "config/", string? copyPath = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentNullException.ThrowIfNull(prefix);
        prefix = KeyPrefix.WithSeparator(prefix);
        // A web project publishes its files that end in .json. A server would then start with the developer's values.
        copyPath ??= $"synod-{Uri.EscapeDataString(prefix.TrimEnd('/'))}.cache";
        return builder.Add(new SynodConfigurationSource(prefix, copyPath));
    }
}
