using System.Collections.Frozen;
using System.Text;

namespace Synod.Api.Redis.Lua.Compiler;

/// <summary>A token of Lua.</summary>
/// <param name="Kind">The keyword or symbol itself, or one of the constants of <see cref="Lexer"/>.</param>
/// <param name="Text">The name, the digits, the content of the string, or the whole message of an error.</param>
/// <param name="Line">The line at its end.</param>
internal readonly record struct Token(string Kind, string Text, int Line);

/// <summary>Splits a text into the tokens of Lua 5.1. It also knows the escapes of later versions.</summary>
internal sealed class Lexer(string text)
{
    public const string Name = "<name>";
    public const string String = "<string>";
    public const string Number = "<number>";
    public const string End = "<eof>";
    public const string Error = "<error>";

    private static readonly FrozenSet<string>.AlternateLookup<ReadOnlySpan<char>> Words = (
        "and break do else elseif end false for function if in local nil not or repeat return then true until while "
        + "... .. == ~= <= >= + - * / % ^ # < > = ( ) { } [ ] ; : , .")
        .Split(' ').ToFrozenSet(StringComparer.Ordinal).GetAlternateLookup<ReadOnlySpan<char>>();

    private int _position;
    private int _line = 1;

    private bool IsAtEnd => _position >= text.Length;

    /// <summary>No token follows one of the kinds <see cref="End"/> and <see cref="Error"/>.</summary>
    public Token Read()
    {
        while (!IsAtEnd)
        {
            if (Peek() == '-' && Peek(1) == '-')
            {
                _position += 2;
                if (ReadBrackets("comment") is { } comment)
                {
                    if (comment.Kind == Error)
                    {
                        return comment;
                    }
                    continue;
                }
                Skip(static next => next is not ('\n' or '\r'));
            }
            else if (!TrySkipLine())
            {
                if (Peek() is not (' ' or '\t' or '\v' or '\f'))
                {
                    return ReadBrackets("string") ?? (Peek() is '"' or '\'' ? ReadString() : ReadWord());
                }
                _position++;
            }
        }
        return new(End, End, _line);
    }

    private static bool IsLetter(char next) => char.IsAsciiLetterOrDigit(next) || next == '_';

    private char Peek(int ahead = 0) => _position + ahead < text.Length ? text[_position + ahead] : char.MaxValue;

    private void Skip(Func<char, bool> condition)
    {
        while (!IsAtEnd && condition(Peek()))
        {
            _position++;
        }
    }

    private bool TrySkipLine()
    {
        if (Peek() is not ('\n' or '\r'))
        {
            return false;
        }
        _position += Peek(1) is '\n' or '\r' && Peek(1) != Peek() ? 2 : 1;
        _line++;
        return true;
    }

    private Token Fail(string problem, string near) => new(Error, $"{problem} near '{near}'", _line);

    private Token ReadWord()
    {
        var start = _position;
        if (char.IsAsciiDigit(Peek()) || (Peek() == '.' && char.IsAsciiDigit(Peek(1))))
        {
            var exponent = Peek() == '0' && Peek(1) is 'x' or 'X' ? 'p' : 'e';
            Skip(next => IsLetter(next) || next == '.'
                || (next is '+' or '-' && (text[_position - 1] | ' ') == exponent));
            return new(Number, text[start.._position], _line);
        }
        Skip(IsLetter);
        if (_position > start)
        {
            return Words.TryGetValue(text.AsSpan(start.._position), out var keyword)
                ? new(keyword, keyword, _line) : new(Name, text[start.._position], _line);
        }
        for (var length = Math.Min(3, text.Length - start); length > 0; length--)
        {
            if (Words.TryGetValue(text.AsSpan(start, length), out var symbol))
            {
                _position += length;
                return new(symbol, symbol, _line);
            }
        }
        var other = text[_position++];
        return new("<other>", other < ' ' ? $"char({(int)other})" : other.ToString(), _line);
    }

    /// <summary>Reads a text like <c>[==[ text ]==]</c>; null if none begins here.</summary>
    private Token? ReadBrackets(string what)
    {
        var level = Peek() == '[' ? CountEquals() : -1;
        if (level < 0 || Peek(level + 1) != '[')
        {
            return null;
        }
        _position += level + 2;
        TrySkipLine();
        var content = new StringBuilder();
        while (!IsAtEnd && !(Peek() == ']' && CountEquals() == level && Peek(level + 1) == ']'))
        {
            content.Append(TrySkipLine() ? '\n' : text[_position++]);
        }
        var token = IsAtEnd ? Fail($"unfinished long {what}", End) : new Token(String, content.ToString(), _line);
        _position += level + 2;
        return token;

        int CountEquals() => text.AsSpan(_position + 1).IndexOfAnyExcept('=');
    }

    private Token ReadString()
    {
        var (quote, content) = (text[_position++], new StringBuilder());
        while (Peek() != quote)
        {
            if (IsAtEnd || Peek() is '\n' or '\r')
            {
                return Fail("unfinished string", IsAtEnd ? End : $"{quote}{content}");
            }
            var next = text[_position++];
            if (next != '\\')
            {
                content.Append(next);
            }
            else if (!TryReadEscape(content))
            {
                return Fail("escape sequence too large", $"{quote}{content}");
            }
        }
        _position++;
        return new(String, content.ToString(), _line);
    }

    private bool TryReadEscape(StringBuilder content)
    {
        var (start, code) = (_position, 0L);
        if (Peek() == 'z')
        {
            for (_position++; TrySkipLine() || _position > start;)
            {
                start = _position;
                Skip(static next => next is ' ' or '\t' or '\v' or '\f');
            }
            return true;
        }
        if (Peek() == 'u' && Peek(1) == '{' && char.IsAsciiHexDigit(Peek(2)))
        {
            _position += 2;
            ReadDigits(16, 8);
            var isValid = Peek() == '}' && Rune.IsValid((uint)code);
            content.Append(isValid ? Encoding.Latin1.GetString(Encoding.UTF8.GetBytes($"{new Rune((int)code)}")) : "");
            _position++;
            return isValid;
        }
        var isHex = Peek() == 'x' && char.IsAsciiHexDigit(Peek(1)) && char.IsAsciiHexDigit(Peek(2));
        if (isHex || char.IsAsciiDigit(Peek()))
        {
            _position += isHex ? 1 : 0;
            ReadDigits(isHex ? 16 : 10, isHex ? 2 : 3);
            content.Append(code <= byte.MaxValue ? [(char)code] : default(ReadOnlySpan<char>));
            return code <= byte.MaxValue;
        }
        if (!IsAtEnd)
        {
            content.Append(TrySkipLine() ? '\n'
                : "abfnrtv".IndexOf(text[_position++], StringComparison.Ordinal) is >= 0 and var letter
                ? "\a\b\f\n\r\t\v"[letter] : text[start]);
        }
        return true;

        void ReadDigits(int radix, int countMax)
        {
            for (; countMax > 0 && LuaNumbers.DigitOf(Peek()) < radix; countMax--)
            {
                code = (radix * code) + LuaNumbers.DigitOf(text[_position++]);
            }
        }
    }
}
