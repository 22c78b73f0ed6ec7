namespace Synod.Api.Redis.Lua.Compiler;

/// <summary>What the last instruction of an expression is.</summary>
internal enum Ending
{
    Other,

    /// <summary>It reads a variable or field, so the expression can be assigned to.</summary>
    Read,
    Call,
    Varargs,
}

/// <summary>A compiled expression, and the description of its variable for errors.</summary>
internal readonly record struct Operand(Ending Ending = Ending.Other, string? Name = null)
{
    /// <summary>The slot of the local variable, if the expression is only that.</summary>
    public int? Local { get; init; }

    /// <summary>The same for the table and the key, if the expression is a field.</summary>
    public (int? Table, int? Key) FieldLocals { get; init; }

    public bool HasSeveralValues => Ending is Ending.Call or Ending.Varargs;
}

/// <summary>
/// Compiles the expressions of one function. Each pushes one value, until <see cref="Adjust"/> changes that.
/// </summary>
internal sealed class ExpressionParser(TokenReader tokens, FunctionBuilder code)
{
    private const int ConcatPriority = 4;
    private const int UnaryPriority = 7;

    /// <summary>A constructor stores its items in groups of this size, which limits the stack.</summary>
    private const int ItemsPerStore = 50;

    /// <summary>Reads an expression whose operators bind more tightly than a priority.</summary>
    public Operand Read(int priority = 0)
    {
        tokens.Enter();
        var left = ReadOperand();
        while (BinaryOf(tokens.Next.Kind) is var (op, own) && own > priority)
        {
            tokens.Take();
            if (op is Op.And or Op.Or)
            {
                var jump = code.Emit(op, -1);
                Read(own);
                code.Land(jump);
            }
            else
            {
                var calls = code.Calls;
                List<string?> names = [left.Name, Read(op == Op.Power ? own - 1 : own).Name];
                code.Reload(op == Op.Concat ? null : left.Local, code.Depth - 2, calls);
                while (op == Op.Concat && tokens.TryTake(".."))
                {
                    names.Add(Read(own).Name);
                }
                code.Emit(op, 1 - names.Count, names.Count, names: [.. names]);
            }
            left = default;
        }
        tokens.Leave();
        return left;
    }

    /// <summary>Reads expressions between commas, and returns the last.</summary>
    public Operand ReadList()
    {
        var last = Read();
        while (tokens.TryTake(","))
        {
            last = Read();
        }
        return last;
    }

    /// <summary>Lets the last expression push all its values.</summary>
    public void Expand(Operand last)
    {
        if (last.HasSeveralValues)
        {
            code[code.Here - 1] = code[code.Here - 1] with { B = LuaState.AllValues };
        }
    }

    /// <summary>Makes the values of a list end at a depth of the stack.</summary>
    public void Adjust(Operand last, int depth)
    {
        if (last.HasSeveralValues)
        {
            var wanted = Math.Max(0, depth - code.Depth + 1);
            code[code.Here - 1] = code[code.Here - 1] with { B = wanted };
            code.Depth += wanted - 1;
        }
        code.SetTop(depth);
    }

    /// <summary>Reads a name or parentheses, and all fields and calls behind it.</summary>
    public Operand ReadSuffixed()
    {
        var (first, slot) = (tokens.Next, code.Depth);
        Operand operand;
        if (tokens.TryTake("("))
        {
            operand = Read() with { Ending = Ending.Other };
            tokens.Close(")", first);
        }
        else
        {
            operand = first.Kind == Lexer.Name ? new(Ending.Read, code.Load(tokens.Take().Text))
                : throw tokens.Error("unexpected symbol");
            operand = operand with { Local = code[code.Here - 1] is { Op: Op.Local } read ? read.A : null };
        }
        while (true)
        {
            if (tokens.TryTake("."))
            {
                operand = ReadField(operand);
            }
            else if (tokens.TryTake("["))
            {
                var name = tokens.Next.Kind == Lexer.String && tokens.SecondKind == "]" ? tokens.Next.Text : "?";
                var (calls, key) = (code.Calls, Read());
                tokens.Take("]");
                code.Reload(operand.Local, slot, calls);
                code.Emit(Op.Index, -1, names: [operand.Name]);
                operand = new(Ending.Read, $"field '{name}'") { FieldLocals = (operand.Local, key.Local) };
            }
            else if (tokens.TryTake(":"))
            {
                var name = tokens.Take(Lexer.Name);
                code.Emit(Op.Method, 1, constant: name, names: [operand.Name]);
                operand = ReadCall(slot, $"method '{name}'");
            }
            else if (tokens.Next.Kind is "(" or "{" or Lexer.String)
            {
                operand = ReadCall(slot, operand.Name);
            }
            else
            {
                return operand;
            }
        }
    }

    /// <summary>Reads the name behind a dot.</summary>
    public Operand ReadField(Operand table)
    {
        var name = tokens.Take(Lexer.Name);
        code.Emit(Op.Constant, 1, constant: name);
        code.Emit(Op.Index, -1, names: [table.Name]);
        return new(Ending.Read, $"field '{name}'") { FieldLocals = (table.Local, null) };
    }

    /// <summary>Reads a function from its parameters on.</summary>
    public void ReadFunction(Token keyword, bool isMethod = false) => code.Emit(
        Op.Closure, 1,
        constant: LuaValue.OfUserData(new StatementParser(tokens, code.BeginInner()).ReadFunction(keyword, isMethod)));

    private static (Op Op, int Priority)? BinaryOf(string kind) => kind switch
    {
        "or" => (Op.Or, 1),
        "and" => (Op.And, 2),
        "==" => (Op.Equal, 3),
        "~=" => (Op.NotEqual, 3),
        "<" => (Op.Less, 3),
        "<=" => (Op.LessOrEqual, 3),
        ">" => (Op.Greater, 3),
        ">=" => (Op.GreaterOrEqual, 3),
        ".." => (Op.Concat, ConcatPriority),
        "+" => (Op.Add, 5),
        "-" => (Op.Subtract, 5),
        "*" => (Op.Multiply, 6),
        "/" => (Op.Divide, 6),
        "%" => (Op.Modulo, 6),
        "^" => (Op.Power, UnaryPriority + 1),
        _ => null,
    };

    private Operand ReadOperand()
    {
        var token = tokens.Next;
        switch (token.Kind)
        {
            case "not" or "-" or "#":
                tokens.Take();
                var op = token.Kind switch { "not" => Op.Not, "-" => Op.Negate, _ => Op.Length };
                code.Emit(op, 0, names: [Read(UnaryPriority).Name]);
                return default;
            case "nil" or "true" or "false" or Lexer.String or Lexer.Number:
                var value = token.Kind switch
                {
                    "nil" => default,
                    Lexer.String => token.Text,
                    Lexer.Number => LuaNumbers.Parse(token.Text) ?? throw tokens.Error("malformed number"),
                    _ => (LuaValue)(token.Kind == "true"),
                };
                tokens.Take();
                code.Emit(Op.Constant, 1, constant: value);
                return default;
            case "...":
                code.HasArgTable =
                    code.HasVarargs ? false : throw tokens.Error("cannot use '...' outside a vararg function");
                tokens.Take();
                code.Emit(Op.Varargs, 1, b: 1);
                return new(Ending.Varargs);
            case "function":
                ReadFunction(tokens.Take());
                return default;
            case "{":
                ReadTable();
                return default;
            default:
                return ReadSuffixed();
        }
    }

    private Operand ReadCall(int slot, string? name)
    {
        var opener = tokens.Next;
        if (opener.Kind is "{" or Lexer.String)
        {
            ReadOperand();
        }
        else
        {
            _ = opener.Kind == "(" ? tokens.Take() : throw tokens.Error("function arguments expected");
            Expand(tokens.Next.Kind == ")" ? default : ReadList());
            tokens.Close(")", opener);
        }
        code.Calls++;
        var call = code.Emit(Op.Call, slot + 1 - code.Depth, slot, 1, names: [name]);
        code[call] = code[call] with { Line = opener.Line };
        return new(Ending.Call);
    }

    private void ReadTable()
    {
        var (opener, slot, items, stored, fields) = (tokens.Take(), code.Depth, 0, 0, 0);
        var (creation, last) = (code.Emit(Op.NewTable, 1), default(Operand));
        for (var hasMore = true; hasMore && tokens.Next.Kind != "}";
            hasMore = tokens.TryTake(",") || tokens.TryTake(";"))
        {
            if (items - stored == ItemsPerStore)
            {
                code.Emit(Op.SetItems, -ItemsPerStore, slot, stored);
                stored = items;
            }
            if (tokens.TryTake("["))
            {
                Read();
                tokens.Take("]");
            }
            else if (tokens.Next.Kind == Lexer.Name && tokens.SecondKind == "=")
            {
                code.Emit(Op.Constant, 1, constant: tokens.Take().Text);
            }
            else
            {
                (last, items) = (Read(), items + 1);
                continue;
            }
            tokens.Take("=");
            Read();
            code.Emit(Op.SetField, -2, slot);
            (last, fields) = (default, fields + 1);
        }
        Expand(last);
        tokens.Close("}", opener);
        if (items > stored)
        {
            code.Emit(Op.SetItems, stored - items, slot, stored);
        }
        code[creation] = code[creation] with { A = last.HasSeveralValues ? items - 1 : items, B = fields };
    }
}
