namespace Synod.Api.Redis.Lua.Compiler;

/// <summary>The start of a block: the numbers of local variables and unresolved breaks before it.</summary>
internal readonly record struct Scope(int Locals, int Breaks);

/// <summary>Collects the instructions of one function, and resolves its variables and jumps.</summary>
internal sealed class FunctionBuilder(TokenReader tokens, Chunk chunk, FunctionBuilder? outer = null)
{
    /// <summary>The most local variables in scope, beside the slot for <c>arg</c>.</summary>
    private const int LocalsMax = 200;

    private readonly List<Instruction> _code = [];
    private readonly List<Variable> _locals = [];
    private readonly List<(bool IsLocal, int Index)> _captures = [];
    private readonly Dictionary<Variable, int> _upvalues = [];
    private readonly List<int> _breaks = [];

    /// <summary>The variables in scope, also those of the enclosing functions.</summary>
    private readonly Dictionary<string, Variable> _visible = outer?._visible ?? new(StringComparer.Ordinal);

    /// <summary>The number of slots in use. A call or <c>...</c> with all its values counts as one.</summary>
    public int Depth { get; set; }

    /// <summary>The index of the next instruction.</summary>
    public int Here => _code.Count;

    public int Loops { get; set; }

    /// <summary>The number of calls in the expressions so far.</summary>
    public int Calls { get; set; }

    public bool HasVarargs { get; set; }

    public bool HasArgTable { get; set; }

    public Scope Scope => new(_locals.Count, _breaks.Count);

    public Instruction this[int index]
    {
        get => _code[index];
        set => _code[index] = value;
    }

    public FunctionBuilder BeginInner() => new(tokens, chunk, this);

    /// <summary>Adds an instruction, which changes the depth by <paramref name="pushed"/>. Returns its index.</summary>
    public int Emit(Op op, int pushed, int a = 0, int b = 0, LuaValue constant = default, string?[]? names = null)
    {
        _code.Add(new Instruction(op, a, b, tokens.Line, constant.AsConstant(), names));
        Depth += pushed;
        return _code.Count - 1;
    }

    public Instruction RemoveLast()
    {
        var last = _code[^1];
        _code.RemoveAt(_code.Count - 1);
        return last;
    }

    public void SetTop(int depth)
    {
        if (Depth != depth)
        {
            Emit(Op.SetTop, depth - Depth, depth);
        }
    }

    /// <summary>Lets a jump go to the next instruction.</summary>
    public void Land(int jump) => _code[jump] = _code[jump] with { A = Here };

    /// <summary>Names the next slot that has no name.</summary>
    public void Declare(string name)
    {
        if (_locals.Count > LocalsMax)
        {
            throw tokens.Error($"function has more than {LocalsMax} local variables", near: false);
        }
        _locals.Add(_visible[name] = new Variable(name, this, _locals.Count, _visible.GetValueOrDefault(name)));
    }

    /// <summary>Pushes a variable, and returns its description.</summary>
    public string Load(string name)
    {
        if (!_visible.TryGetValue(name, out var variable))
        {
            Emit(Op.Global, 1, constant: name);
            return $"global '{name}'";
        }
        var isLocal = variable.Owner == this;
        Emit(isLocal ? Op.Local : Op.Upvalue, 1, isLocal ? variable.Slot : UpvalueOf(variable));
        return isLocal ? $"local '{name}'" : $"upvalue '{name}'";
    }

    /// <summary>
    /// Copies a local variable to its operand again, if a call may have changed it. Lua's instructions read local
    /// variables in place, so <c>a + f()</c> and <c>t.x = f()</c> see what <c>f</c> has assigned to them.
    /// </summary>
    public void Reload(int? local, int operandSlot, int callsBefore)
    {
        if (local is { } slot && Calls > callsBefore)
        {
            Emit(Op.Local, 1, slot);
            Emit(Op.SetLocal, -1, operandSlot);
        }
    }

    /// <summary>Ends the variables of a block. The caller removes its values from the stack.</summary>
    public void End(Scope scope)
    {
        for (; _locals.Count > scope.Locals; _locals.RemoveAt(_locals.Count - 1))
        {
            _visible.Remove(_locals[^1].Name);
            if (_locals[^1].Hidden is { } hidden)
            {
                _visible.Add(hidden.Name, hidden);
            }
        }
    }

    public void Break()
    {
        if (Loops == 0)
        {
            throw tokens.Error("no loop to break");
        }
        _breaks.Add(Emit(Op.JumpOut, 0));
    }

    /// <summary>Lets the breaks of a loop go to the next instruction, without the variables of the loop.</summary>
    /// <param name="outside">The scope before the loop.</param>
    public void LandBreaks(Scope outside)
    {
        foreach (var at in _breaks[outside.Breaks..])
        {
            _code[at] = _code[at] with { A = Here, B = outside.Locals };
        }
        _breaks.RemoveRange(outside.Breaks, _breaks.Count - outside.Breaks);
    }

    public Prototype Finish(int parameters)
    {
        SetTop(0);
        Emit(Op.Return, 0, 0);
        End(default);
        return new Prototype(chunk, [.. _code], parameters, HasVarargs, HasArgTable, [.. _captures]);
    }

    private int UpvalueOf(Variable variable)
    {
        if (!_upvalues.TryGetValue(variable, out var index))
        {
            tokens.AddSize(1);
            _captures.Add(variable.Owner == outer ? (true, variable.Slot) : (false, outer!.UpvalueOf(variable)));
            index = _upvalues[variable] = _captures.Count - 1;
        }
        return index;
    }

    /// <summary>A local variable, and the one with the same name that it hides.</summary>
    private sealed class Variable(string name, FunctionBuilder owner, int slot, Variable? hidden)
    {
        public string Name => name;

        public FunctionBuilder Owner => owner;

        public int Slot => slot;

        public Variable? Hidden => hidden;
    }
}
