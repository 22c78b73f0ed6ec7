using System.Collections.Frozen;
using System.Text;

namespace Synod.Api.Redis.Scripts;

/// <summary>
/// Rewrites a script so that Lua 5.4 computes as Redis's Lua 5.1 does, where every number is a double. Sums and
/// products get a neutral double as a further operand, so they cannot wrap. Each operand of <c>..</c> passes a
/// function that shows 2.0 as 2. A remainder becomes a call, because Lua 5.1 rounds it differently. Line
/// numbers stay the same.
/// </summary>
internal sealed class RedisNumbers
{
    /// <summary>This and the next are global functions of conversions.lua.</summary>
    private const string ToText = " __number_to_text(";
    private const string Remainder = " __remainder(";

    /// <summary>
    /// Redis cannot run a script with one of these, so it was written for Lua 5.4 and stays as it is.
    /// </summary>
    private static readonly FrozenSet<string> OnlyInLua54 =
        FrozenSet.Create(StringComparer.Ordinal, "//", "&", "|", "~", "<<", ">>", "::", "math.tointeger",
            "math.maxinteger", "math.mininteger", "math.type", "math.ult", "string.pack", "string.unpack");

    private static readonly FrozenSet<string> Keywords = FrozenSet.Create(
        StringComparer.Ordinal,
        "and break do else elseif end false for function if in local nil not or repeat return then true until while"
            .Split(' '));

    private readonly List<LuaToken> _tokens;
    private readonly List<(int Position, string Text)> _insertions = [];
    private readonly byte[] _source;
    private int _index;

    private RedisNumbers(List<LuaToken> tokens, byte[] source) => (_tokens, _source) = (tokens, [.. source]);

    /// <summary>The next token; empty at the end.</summary>
    private string Next => _index < _tokens.Count ? _tokens[_index].Text : "";

    private bool IsName => Next.Length > 0 && LuaTokens.IsWordStart(Next[0]) && !Keywords.Contains(Next);

    /// <summary>Lua must have compiled the source. That also limits the depth of the recursion here.</summary>
    public static byte[] Rewrite(byte[] source)
    {
        var tokens = LuaTokens.Of(source);
        if (tokens.Where((token, i) => OnlyInLua54.Contains(
            token.Text == "." ? $"{tokens[i - 1].Text}.{tokens[i + 1].Text}" : token.Text)).Any())
        {
            return source;
        }
        var rewriter = new RedisNumbers(tokens, source);
        rewriter.ReadUntilCloser();
        var (result, copied) = (new List<byte>(source.Length), 0);
        foreach (var (position, text) in rewriter._insertions.OrderBy(static insertion => insertion.Position))
        {
            result.AddRange(rewriter._source.AsSpan(copied..position));
            result.AddRange(Encoding.ASCII.GetBytes(text));
            copied = position;
        }
        return [.. result, .. rewriter._source.AsSpan(copied)];
    }

    /// <summary>Only operators that bind at least as tightly as <c>..</c> matter, so all others are skipped.</summary>
    private void ReadUntilCloser()
    {
        while (Next is not ("" or ")" or "]" or "}" or "end"))
        {
            if (Next is "do" or "if")
            {
                ReadNested();
            }
            else if (IsName || Next is LuaTokens.String or LuaTokens.Number or "(" or "{" or "-" or "#" or "not"
                or "..."
                or "function" or "nil" or "true" or "false")
            {
                ReadConcatenation();
            }
            else
            {
                _index++;
            }
        }
    }

    private void ReadNested()
    {
        _index++;
        ReadUntilCloser();
        _index++;
    }

    private void ReadConcatenation()
    {
        for (var isLater = false; ; isLater = true, _index++)
        {
            var (first, inner) = (_index, _insertions.Count);
            ReadArithmetic();
            if ((isLater || Next == "..") && (_index > first + 1 || _tokens[first].Text != LuaTokens.String))
            {
                _insertions.Insert(inner, (_tokens[first].Start, ToText)); // It encloses a remainder that begins here.
                _insertions.Add((_tokens[_index - 1].End, ")"));
            }
            if (Next != "..")
            {
                return;
            }
        }
    }

    private void ReadArithmetic()
    {
        var term = _index;
        ReadPower();
        while (Next is "+" or "-" or "*" or "%" or "/")
        {
            var sign = _tokens[_index++];
            if (sign.Text is "+" or "-" or "*")
            {
                _insertions.Add((sign.Start, sign.Text == "*" ? " * 1.0 " : " - 0.0 "));
                term = sign.Text == "*" ? term : _index;
            }
            ReadPower();
            if (sign.Text == "%")
            {
                _insertions.Add((_tokens[term].Start, Remainder));
                _source[sign.Start] = (byte)',';
                _insertions.Add((_tokens[_index - 1].End, ")"));
            }
        }
    }

    private void ReadPower()
    {
        for (ReadOperand(); Next == "^"; ReadOperand())
        {
            _index++;
        }
    }

    private void ReadOperand()
    {
        while (Next is "-" or "#" or "not")
        {
            _index++;
        }
        var takesSuffixes = IsName || Next == "(";
        do
        {
            if (Next is "(" or "[" or "{" or "function")
            {
                ReadNested();
            }
            else
            {
                _index += Next is "." or ":" ? 2 : 1;
            }
        }
        while (takesSuffixes && Next is "." or ":" or "(" or "[" or "{" or LuaTokens.String);
    }
}
