using Synod.Api.Redis.Changes;
using Synod.Api.Redis.Protocol;

namespace Synod.Api.Redis.Lua.Compiler;

/// <summary>The tokens of a text for the parsers, with the limits and errors of compilation.</summary>
internal sealed class TokenReader
{
    /// <summary>The deepest nesting of blocks and expressions. The parsers recurse for each level.</summary>
    public const int NestingMax = 200;

    private readonly List<Token> _tokens = [];
    private readonly string _name;
    private int _index;
    private int _nesting;

    public TokenReader(string text, string name)
    {
        var lexer = new Lexer(text);
        while (_tokens is not [.., { Kind: Lexer.End or Lexer.Error }])
        {
            AddSize(1);
            _tokens.Add(lexer.Read());
        }
        _name = name;
    }

    public int Size { get; private set; }

    public Token Next =>
        _tokens[_index] is { Kind: Lexer.Error } error ? throw Error(error.Text, near: false) : _tokens[_index];

    /// <summary>The kind of the token after <see cref="Next"/>.</summary>
    public string SecondKind => _tokens[Math.Min(_index + 1, _tokens.Count - 1)].Kind;

    /// <summary>The line of the last token that was taken.</summary>
    public int Line => _index == 0 ? 1 : _tokens[_index - 1].Line;

    public bool IsAtBlockEnd => Next.Kind is "end" or "else" or "elseif" or "until" or Lexer.End;

    /// <summary>Counts a token, or other work of the compiler that takes as long.</summary>
    public void AddSize(int tokens)
    {
        if ((Size += tokens) > Chunk.TokensMax)
        {
            throw new LimitException(KnownErrors.ManyTokens);
        }
    }

    public Token Take()
    {
        var token = Next;
        _index += token.Kind == Lexer.End ? 0 : 1;
        return token;
    }

    public bool TryTake(string kind)
    {
        var isThere = Next.Kind == kind;
        _index += isThere ? 1 : 0;
        return isThere;
    }

    public string Take(string kind) => Next.Kind == kind ? Take().Text : throw Error($"'{kind}' expected");

    /// <summary>Takes the end of a construct that has begun with a token.</summary>
    public void Close(string kind, Token opener)
    {
        if (Next.Kind != kind && Next.Line != opener.Line)
        {
            throw Error($"'{kind}' expected (to close '{opener.Kind}' at line {opener.Line})");
        }
        Take(kind);
    }

    public void Enter()
    {
        LuaState.RequireThreadStack();
        if (++_nesting > NestingMax)
        {
            throw Error("chunk has too many syntax levels", near: false);
        }
    }

    public void Leave() => _nesting--;

    public LuaException Error(string problem, bool near = true)
    {
        var (kind, text, line) = _tokens[_index];
        return new($"{_name}:{line}: {problem}"
            + (!near ? "" : kind == Lexer.String ? $" near ''{text}''" : $" near '{text}'"));
    }
}
