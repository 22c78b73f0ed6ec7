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
                word is ['-', '-', .. var name, '='] && !name.Contains('=') ? [word[..^1], ""] : [word]),
            .. words.Skip(options.Count),
        ];
    }

    /// <summary>One line about the first empty word, or null.</summary>
    public static string? Describe(ParseResult parsed)
    {
        for (var command = parsed.CommandResult; command is not null; command = command.Parent as CommandResult)
        {
            foreach (var result in command.Children.Where(static each => each.Tokens.Any(IsEmpty)))
            {
                Symbol? symbol = result is OptionResult option ? option.Option : (result as ArgumentResult)?.Argument;
                if (symbol is not null && !s_allowing.TryGetValue(symbol, out _))
                {
                    var name = symbol is Option ? symbol.Name : $"<{symbol.Name}>";
                    return $"{name} is empty; check the variables of your script";
                }
            }
        }
        return null;
    }

    private static bool IsEmpty(Token token) => string.IsNullOrWhiteSpace(token.Value);
}
