using System.CommandLine;
using System.CommandLine.Parsing;
using System.Runtime.CompilerServices;

namespace Synod.Server.CommandLine;

/// <summary>
/// Refuses an empty word, unless its option or argument allows one. It usually comes from a variable that a script has
/// not set, and as a prefix it would select all data.
/// </summary>
internal static class EmptyWords
{
    private static readonly ConditionalWeakTable<Symbol, Symbol> s_allowing = [];

    public static T MayBeEmpty<T>(this T symbol)
        where T : Symbol
    {
        s_allowing.AddOrUpdate(symbol, symbol);
        return symbol;
    }

    /// <summary>The parser would take the word after <c>--prefix=</c> for its value, even another option.</summary>
    public static string[] Separate(IReadOnlyList<string> words)
    {
        var options = words.TakeWhile(static word => word != "--").ToList();
        return
        [
            .. options.SelectMany(static IEnumerable<string> (word) =>
                word is ['-', '-', .. var name, '='] && IsOptionName(name) ? [word[..^1], ""] : [word]),
            .. words.Skip(options.Count),
        ];
    }

    /// <summary>One line about the first empty or missing word, or null.</summary>
    public static string? Describe(ParseResult parsed)
    {
        var commands = CommandsOf(parsed).ToList();
        var flags = commands.SelectMany(static each => each.Command.Options)
            .SelectMany(static option => option.Aliases.Append(option.Name))
            .Where(static name => name.StartsWith("--", StringComparison.Ordinal)).ToHashSet(StringComparer.Ordinal);
        foreach (var result in commands.SelectMany(static each => each.Children))
        {
            Symbol? symbol = result is OptionResult option ? option.Option : (result as ArgumentResult)?.Argument;
            if (symbol is not null && result.Tokens.Any(IsEmpty) && !s_allowing.TryGetValue(symbol, out _))
            {
                var name = symbol is Option ? symbol.Name : $"<{symbol.Name}>";
                return $"{name} is empty; check the variables of your script";
            }
            // Without quotes, the variable leaves no word. The parser then takes the next one, even --read-only.
            if (symbol is Option && result.Tokens.Any(token => flags.Contains(token.Value)))
            {
                return $"{symbol.Name} has no value; check the variables of your script";
            }
        }
        return null;
    }

    private static IEnumerable<CommandResult> CommandsOf(ParseResult parsed)
    {
        for (var command = parsed.CommandResult; command is not null; command = command.Parent as CommandResult)
        {
            yield return command;
        }
    }

    /// <summary>A key or a value in Base64 can also begin with two dashes and end with an equals sign.</summary>
    private static bool IsOptionName(string name) =>
        name is [>= 'a' and <= 'z', ..] && name.All(static c => c is (>= 'a' and <= 'z') or (>= '0' and <= '9') or '-');

    private static bool IsEmpty(Token token) => string.IsNullOrWhiteSpace(token.Value);
}
