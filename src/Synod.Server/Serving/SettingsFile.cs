using System.Text.RegularExpressions;
using YamlDotNet.Core;
using YamlDotNet.Core.Events;
using YamlDotNet.RepresentationModel;

namespace Synod.Server.Serving;

/// <summary>One entry of a settings file.</summary>
/// <param name="Name">The name of its flag.</param>
/// <param name="Text">The value; null if it is neither a text, a number nor a list of texts.</param>
/// <param name="Line">Its line.</param>
internal sealed record FileSetting(string Name, string? Text, long Line);

/// <summary>Reads the settings in a file: YAML as for etcd. A JSON object is YAML too.</summary>
internal static partial class SettingsFile
{
    /// <summary>etcd's files have three levels. The parser needs room on the stack for each one.</summary>
    private const int DepthMax = 16;

    /// <summary>Aliases of lists of aliases multiply the size of a file.</summary>
    private const int AliasesMax = 16;

    private const string OtherComment = "begin a comment with #";

    /// <summary>etcd's sections, and the prefix of the flags for the settings in them.</summary>
    private static readonly Dictionary<string, string> s_sections = new(StringComparer.Ordinal)
    {
        ["client-transport-security"] = "",
        ["peer-transport-security"] = "peer-",
        ["socket-options"] = "socket-",
    };

    /// <summary>Settings in these sections whose flags have other names.</summary>
    private static readonly Dictionary<string, string> s_renamed = new(StringComparer.Ordinal)
    {
        ["allowed-hostname"] = SecuritySettings.ClientAllowedHosts,
        ["peer-allowed-hostname"] = SecuritySettings.PeerAllowedHosts,
        ["peer-allowed-cn"] = SecuritySettings.PeerAllowedNames,
    };

    /// <summary>Reads the text of a file.</summary>
    /// <param name="text">The text.</param>
    /// <param name="warning">A probable mistake, or null. The caller writes the name of the file before it.</param>
    /// <exception cref="FormatException">
    /// The file is malformed. The caller writes the name of the file before the message.
    /// </exception>
    public static IReadOnlyList<FileSetting> Read(string text, out string? warning)
    {
        RefuseSlashComments(text);
        var settings = ReadYaml(text, out warning);
        warning ??= settings.Count == 0 ? "has no settings, so the defaults are used" : null;
        return settings;
    }

    /// <summary>In a JSON object, YAML would read such a comment as a part of the next name or value.</summary>
    private static void RefuseSlashComments(string text)
    {
        var lines = text.Split('\n', StringSplitOptions.TrimEntries);
        if (Array.Find(lines, static line => line is [not '#', ..]) is not ['{' or '/', ..])
        {
            return;
        }
        if (Array.FindIndex(lines, SlashComment().IsMatch) is >= 0 and var index)
        {
            throw new FormatException(Malformed(index + 1, OtherComment));
        }
    }

    /// <summary>The start of a comment that lies outside quotes, another comment, a path and a URL.</summary>
    [GeneratedRegex("""^("(\\.|[^"\\])*"|'[^']*'|[^"'#])*(?<![\w/]:?)/[/*]""", RegexOptions.ExplicitCapture)]
    private static partial Regex SlashComment();

    private static List<FileSetting> ReadYaml(string text, out string? warning)
    {
        var yaml = new YamlStream();
        try
        {
            CheckLimits(text);
            yaml.Load(new StringReader(text));
        }
        catch (YamlException e)
        {
            throw new FormatException(ProblemOf(e, text));
        }
        catch (InvalidOperationException e)
        {
            // The library's scanner fails in this way, and names no line.
            throw new FormatException("is not valid YAML; look for a [ or { that is not closed", e);
        }
        catch (ArgumentException e)
        {
            // Its parser fails in this way.
            throw new FormatException("is not valid YAML; look for a stray bracket, or a ! that needs quotes", e);
        }
        warning = yaml.Documents.Skip(1).Select(static document => document.RootNode).OfType<YamlMappingNode>()
            .Select(static ignored => $"has settings after a second ---, which are ignored (line {ignored.Start.Line})")
            .FirstOrDefault();
        if (yaml.Documents.Count == 0)
        {
            return [];
        }
        if (yaml.Documents[0].RootNode is not YamlMappingNode root)
        {
            throw new FormatException("has no settings: write name: n1");
        }
        foreach (var mapping in root.Children.Values.OfType<YamlMappingNode>().Prepend(root))
        {
            CheckBraces(mapping, text);
        }
        // etcd's example file has many settings without a value. In a JSON object, they are mistakes.
        return [.. SettingsIn(root, "", skipsEmpty: root.Style != MappingStyle.Flow)];
    }

    private static void CheckLimits(string text)
    {
        var parser = new Parser(new StringReader(text));
        var (depth, aliases) = (0, 0);
        while (parser.MoveNext() && parser.Current is { } next)
        {
            depth += next is NodeEvent or MappingEnd or SequenceEnd ? next.NestingIncrease : 0;
            aliases += next is AnchorAlias ? 1 : 0;
            if (depth > DepthMax || aliases > AliasesMax)
            {
                throw new FormatException($"has more than {DepthMax} levels or {AliasesMax} aliases "
                    + $"(line {next.Start.Line}): write each setting as name: value");
            }
        }
    }

    /// <summary>Between braces the parser needs no colon. It would read <c>{"a" = 1}</c> as the text "= 1".</summary>
    private static void CheckBraces(YamlMappingNode mapping, string text)
    {
        if (mapping.Style != MappingStyle.Flow)
        {
            return;
        }
        foreach (var key in mapping.Children.Keys)
        {
            if (!text.AsSpan((int)key.End.Index).TrimStart().StartsWith(':'))
            {
                throw new FormatException(Malformed(key.Start.Line, "write a colon between a name and its value"));
            }
        }
    }

    private static string Malformed(long line, string cause) => $"is neither JSON nor YAML (line {line}): {cause}";

    private static string ProblemOf(YamlException error, string text)
    {
        const string Duplicate = "Duplicate key ";
        if (error.Message.StartsWith(Duplicate, StringComparison.Ordinal))
        {
            return $"sets {error.Message[Duplicate.Length..]} a second time (line {error.Start.Line}): remove one";
        }
        // For these causes the parser reports another line, or does not name the character.
        foreach (var (index, line) in text.Split('\n').Index())
        {
            if (CauseIn(line) is { } cause)
            {
                return Malformed(index + 1, cause);
            }
        }
        return Malformed(error.Start.Line, $"{error.Message.TrimEnd('.')}; write name: n1");
    }

    private static string? CauseIn(string line) =>
        line.TrimStart(' ').StartsWith('\t') ? "indent with spaces, not with tabs"
        : line.StartsWith("```", StringComparison.Ordinal) ? "remove the lines with ```"
        : line.TrimStart().StartsWith("//", StringComparison.Ordinal) ? OtherComment
        : line.Contains(":\u00A0", StringComparison.Ordinal) ? "replace the no-break space after the colon by a space"
        : null;

    private static IEnumerable<FileSetting> SettingsIn(
        YamlMappingNode mapping, string prefix, bool skipsEmpty, bool isSection = false)
    {
        foreach (var (key, value) in mapping.Children)
        {
            var name = prefix + (key as YamlScalarNode)?.Value;
            name = s_renamed.GetValueOrDefault(name, name);
            if (!isSection && value is YamlMappingNode section && s_sections.TryGetValue(name, out var inner))
            {
                foreach (var setting in SettingsIn(section, inner, skipsEmpty, isSection: true))
                {
                    yield return setting;
                }
            }
            else if (!skipsEmpty || !(IsNull(value) || value is YamlScalarNode { Value: "" }))
            {
                yield return new FileSetting(name, TextOf(value), key.Start.Line);
            }
        }
    }

    private static bool IsNull(YamlNode value) =>
        value is YamlScalarNode { Value: null or "" or "~" or "null", Style: ScalarStyle.Plain };

    private static string? TextOf(YamlNode value) => value switch
    {
        YamlScalarNode scalar when !IsNull(scalar) => scalar.Value,
        YamlSequenceNode list when list.All(item => item is YamlScalarNode) =>
            string.Join(',', list.Select(item => ((YamlScalarNode)item).Value)),
        _ => null,
    };
}
