namespace Synod.Api.Redis.Lua.Compiler;

/// <summary>
/// Compiles the statements of one function. Between two statements, the stack has only local variables.
/// </summary>
internal sealed class StatementParser(TokenReader tokens, FunctionBuilder code)
{
    /// <summary>The name of a slot that a script cannot use.</summary>
    private const string Hidden = "";

    private readonly ExpressionParser _expressions = new(tokens, code);

    public Prototype ReadMain()
    {
        (code.HasVarargs, code.Depth) = (true, 1);
        code.Declare(Hidden);
        ReadStatements();
        tokens.Take(Lexer.End);
        return code.Finish(parameters: 0);
    }

    public Prototype ReadFunction(Token keyword, bool isMethod)
    {
        List<string> parameters = isMethod ? ["self"] : [];
        tokens.Take("(");
        for (var hasMore = tokens.Next.Kind != ")"; hasMore; hasMore = !code.HasVarargs && tokens.TryTake(","))
        {
            code.HasVarargs = tokens.TryTake("...");
            code.HasArgTable = code.HasVarargs;
            parameters.Add(code.HasVarargs ? "arg"
                : tokens.Next.Kind == Lexer.Name ? tokens.Take().Text : throw tokens.Error("<name> or '...' expected"));
        }
        tokens.Take(")");
        parameters.ForEach(code.Declare);
        code.Depth = parameters.Count;
        ReadStatements();
        tokens.Close("end", keyword);
        return code.Finish(parameters.Count - (code.HasVarargs ? 1 : 0));
    }

    private void ReadStatements()
    {
        tokens.Enter();
        while (!tokens.IsAtBlockEnd && tokens.Next.Kind != "return")
        {
            ReadStatement();
        }
        if (tokens.TryTake("return"))
        {
            var slot = code.Depth;
            var last = tokens.IsAtBlockEnd || tokens.Next.Kind == ";" ? default : _expressions.ReadList();
            _expressions.Expand(last);
            if (last.Ending == Ending.Call && code.Depth == slot + 1)
            {
                code[code.Here - 1] = code[code.Here - 1] with { Op = Op.TailCall };
            }
            code.Emit(Op.Return, slot - code.Depth, slot);
            tokens.TryTake(";");
        }
        tokens.Leave();
    }

    private void ReadBlock()
    {
        var scope = code.Scope;
        ReadStatements();
        code.End(scope);
        code.SetTop(scope.Locals);
    }

    private void ReadStatement()
    {
        if (tokens.TryTake(";") || TryReadKeyword())
        {
            return;
        }
        var (depth, targets) = (code.Depth, new Stack<Instruction>());
        var first = _expressions.ReadSuffixed();
        if (first.Ending == Ending.Call)
        {
            _expressions.Adjust(first, depth);
            return;
        }
        for (targets.Push(TargetOf(first)); tokens.TryTake(",");)
        {
            targets.Push(TargetOf(_expressions.ReadSuffixed()));
        }
        tokens.Take("=");
        var (end, calls) = (code.Depth + targets.Count, code.Calls);
        _expressions.Adjust(_expressions.ReadList(), end);
        if (targets.Count == 1)
        {
            code.Reload(first.FieldLocals.Table, depth, calls);
            code.Reload(first.FieldLocals.Key, depth + 1, calls);
        }
        Assign(targets, depth);
    }

    private bool TryReadKeyword()
    {
        Action<Token>? read = tokens.Next.Kind switch
        {
            "if" => ReadIf,
            "while" or "repeat" or "for" => ReadLoop,
            "local" => ReadLocal,
            "function" => ReadNamedFunction,
            "do" => ReadDo,
            "break" => _ => code.Break(),
            _ => null,
        };
        read?.Invoke(tokens.Take());
        return read is not null;
    }

    private void ReadDo(Token keyword)
    {
        ReadBlock();
        tokens.Close("end", keyword);
    }

    /// <summary>Turns the read of a variable into its assignment. A table and its key stay on the stack.</summary>
    private Instruction TargetOf(Operand variable)
    {
        var read = variable.Ending == Ending.Read ? code.RemoveLast() : throw tokens.Error("syntax error");
        code.Depth += read.Op == Op.Index ? 1 : -1;
        return read.Op switch
        {
            Op.Local => read with { Op = Op.SetLocal },
            Op.Upvalue => read with { Op = Op.SetUpvalue },
            Op.Global => read with { Op = Op.SetGlobal },
            _ => read with { Op = Op.SetIndex, A = code.Depth - 2 },
        };
    }

    private void Assign(IEnumerable<Instruction> lastFirst, int depth)
    {
        foreach (var target in lastFirst)
        {
            code.Emit(target.Op, -1, target.A, constant: target.Constant, names: target.Names);
        }
        code.SetTop(depth);
    }

    private void ReadNamedFunction(Token keyword)
    {
        var (depth, isMethod) = (code.Depth, false);
        var variable = new Operand(Ending.Read, code.Load(tokens.Take(Lexer.Name)));
        while (!isMethod && (tokens.TryTake(".") || (isMethod = tokens.TryTake(":"))))
        {
            variable = _expressions.ReadField(variable);
        }
        var target = TargetOf(variable);
        _expressions.ReadFunction(keyword, isMethod);
        Assign([target], depth);
    }

    private void ReadLocal(Token keyword)
    {
        if (tokens.Next.Kind == "function")
        {
            keyword = tokens.Take();
            code.Declare(tokens.Take(Lexer.Name));
            _expressions.ReadFunction(keyword);
            return;
        }
        var names = ReadNames();
        var end = code.Depth + names.Count;
        _expressions.Adjust(tokens.TryTake("=") ? _expressions.ReadList() : default, end);
        names.ForEach(code.Declare);
    }

    private List<string> ReadNames()
    {
        var names = new List<string>();
        do
        {
            names.Add(tokens.Take(Lexer.Name));
            if (tokens.TryTake("<"))
            {
                _ = tokens.Take(Lexer.Name) == "const" ? tokens.Take(">") : throw tokens.Error("unknown attribute");
            }
        }
        while (tokens.TryTake(","));
        return names;
    }

    private void ReadIf(Token keyword)
    {
        var exits = new List<int>();
        do
        {
            _expressions.Read();
            tokens.Take("then");
            var skip = code.Emit(Op.JumpIfFalse, -1);
            ReadBlock();
            exits.AddRange(tokens.Next.Kind is "else" or "elseif" ? [code.Emit(Op.Jump, 0)] : []);
            code.Land(skip);
        }
        while (tokens.TryTake("elseif"));
        if (tokens.TryTake("else"))
        {
            ReadBlock();
        }
        tokens.Close("end", keyword);
        exits.ForEach(code.Land);
    }

    private void ReadLoop(Token keyword)
    {
        var (outside, names) = (code.Scope, keyword.Kind == "for" ? ReadNames() : []);
        var isNumeric = names.Count == 1 && tokens.TryTake("=");
        if (keyword.Kind == "for")
        {
            ReadLoopValues(isNumeric, outside.Locals, names.Count);
        }
        var (start, body) = (code.Here, code.Scope);
        var exit = keyword.Kind == "repeat" ? -1 : ReadLoopTest(names, isNumeric, outside.Locals);
        code.Loops++;
        ReadStatements();
        code.Loops--;
        tokens.Close(keyword.Kind == "repeat" ? "until" : "end", keyword);
        if (keyword.Kind == "repeat")
        {
            _expressions.Read();
            code.Emit(Op.Not, 0);
            exit = code.Emit(Op.JumpIfFalse, -1);
        }
        code.Emit(Op.JumpOut, 0, start, body.Locals);
        code.End(outside);
        code.Land(exit);
        code.Emit(Op.SetTop, outside.Locals - code.Depth, outside.Locals);
        code.LandBreaks(outside);
    }

    /// <summary>Pushes the three hidden values of a <c>for</c>.</summary>
    private void ReadLoopValues(bool isNumeric, int slot, int names)
    {
        if (isNumeric)
        {
            _expressions.Read();
            tokens.Take(",");
            _expressions.Read();
            if (tokens.TryTake(","))
            {
                _expressions.Read();
            }
            else
            {
                code.Emit(Op.Constant, 1, constant: 1);
            }
            code.Emit(Op.ForPrepare, 0, slot);
        }
        else
        {
            _ = names > 1 || tokens.Next.Kind == "in" ? tokens.Take("in") : throw tokens.Error("'=' or 'in' expected");
            _expressions.Adjust(_expressions.ReadList(), slot + 3);
        }
        Array.ForEach([Hidden, Hidden, Hidden], code.Declare);
    }

    /// <summary>Begins a round of a <c>while</c> or <c>for</c>. Returns the jump that ends the loop.</summary>
    private int ReadLoopTest(List<string> names, bool isNumeric, int slot)
    {
        if (names.Count == 0)
        {
            _expressions.Read();
        }
        else if (!isNumeric)
        {
            Array.ForEach([slot, slot + 1, slot + 2], each => code.Emit(Op.Local, 1, each));
            code.Emit(Op.Call, names.Count - 3, slot + 3, names.Count);
        }
        var exit = names.Count == 0 ? code.Emit(Op.JumpIfFalse, -1)
            : isNumeric ? code.Emit(Op.ForNext, 1, b: slot) : code.Emit(Op.ForTest, 0, b: slot);
        names.ForEach(code.Declare);
        tokens.Take("do");
        return exit;
    }
}
