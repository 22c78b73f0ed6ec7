namespace Synod.Client.Keys;

/// <summary>The prefixes that applications choose for their keys.</summary>
internal static class KeyPrefix
{
    /// <summary>Adds a slash after a letter or a digit. Otherwise <c>shop</c> would include <c>shop2/</c>.</summary>
    public static string WithSeparator(string prefix) =>
        prefix is [.., var last] && char.IsLetterOrDigit(last) ? prefix + "/" : prefix;
}
