using System.Reflection;

namespace Synod.Hosting.Product;

/// <summary>The version of Synod itself, not of the protocols that it implements.</summary>
internal static class ProductVersion
{
    private const int CommitCharactersShown = 12;

    /// <summary>The version, followed by the first characters of the commit if it is known.</summary>
    public static string Text { get; } = Shorten(
        typeof(ProductVersion).Assembly
            .GetCustomAttribute<AssemblyInformationalVersionAttribute>()?.InformationalVersion ?? "unknown");

    /// <summary>Shortens the commit in "version+commit".</summary>
    internal static string Shorten(string version)
    {
        var commit = version.IndexOf('+', StringComparison.Ordinal) + 1;
        return commit > 0 && version.Length > commit + CommitCharactersShown
            ? version[..(commit + CommitCharactersShown)]
            : version;
    }
}
