using System.Text.RegularExpressions;

namespace Synod.Server.CommandLine;

/// <summary>Hides the logins and secret parameters of URLs, because errors and logs are kept and passed on.</summary>
internal static partial class UrlSecrets
{
    private const string Hidden = "***";

    /// <summary>Masks all URLs in a text. A JSON text stays valid.</summary>
    public static string Mask(string text) => Parameter().Replace(Login().Replace(text, Hidden), Hidden);

    /// <summary>
    /// Masks a list of endpoints, which need no scheme. They stay usable, because logins come only from
    /// <c>--user</c>.
    /// </summary>
    public static string MaskEndpoints(string list) => LoginWithoutScheme().Replace(Mask(list), Hidden);

    /// <summary>A typed password can contain a slash, a comma or an at sign. A port and a path are no login.</summary>
    [GeneratedRegex("""(?<=://)([^\s"/:]*:(?![0-9]+/|//)((?!://)[^\s"])*|[^\s"/]+)(?=@)""")]
    private static partial Regex Login();

    [GeneratedRegex("""(?<=^|,)[^,/]+(?=@)""")]
    private static partial Regex LoginWithoutScheme();

    [GeneratedRegex(
        """(?<=([?&,;]|\\u0026)[\w-]{0,32}(password|secret|token|signature)=)[^\s"&]+""", RegexOptions.IgnoreCase, "")]
    private static partial Regex Parameter();
}
