using System.Runtime.CompilerServices;
using Synod.Api.Redis.Changes;
using Synod.Api.Redis.Protocol;

namespace Synod.Api.Redis.Lua;

/// <summary>
/// One run of a script: its stack and its calls. Every value that the script can still reach is on the stack or can be
/// reached from there, because <see cref="LuaMemory"/> measures from it. One thread uses it.
/// </summary>
internal sealed class LuaState
{
    public const int AllValues = -1;

    /// <summary>The deepest recursion of a script. Its calls take no stack of the thread.</summary>
    private const int FramesMax = 20_000;

    /// <summary>
    /// The deepest nesting of calls through libraries and metamethods, which take stack of the thread.
    /// </summary>
    private const int NestingMax = 200;

    /// <summary>The steps of an exception, and of each nested call that it ends.</summary>
    public const int ErrorSteps = 300;

    /// <summary>The steps to create an error.</summary>
    private const int FailureSteps = 100;
    private const int CallSteps = 4;
    private const int SlotBytes = 16;
    private const int FrameBytes = 48;

    private readonly List<LuaFrame> _frames = [];

    /// <summary>The upvalues on the stack, in its order.</summary>
    private readonly List<Upvalue> _open = [];
    private LuaValue[] _stack = new LuaValue[32];
    private int _nesting;

    /// <param name="work">The work that the script may do.</param>
    /// <param name="argumentBytes">The memory of its arguments, which does not count against its limit.</param>
    public LuaState(WorkBudget work, long argumentBytes = 0) => (Work, Memory) = (work, new(this, argumentBytes));

    public WorkBudget Work { get; }

    public LuaMemory Memory { get; }

    public LuaTable Globals { get; init; } = null!;

    /// <summary>The globals that belong to this run. Their values are in the first places of the stack.</summary>
    public string[] OwnGlobals { get; init; } = [];

    public LuaTable StringMetatable { get; init; } = null!;

    /// <summary>The state of the libraries for this run.</summary>
    public object Host { get; init; } = null!;

    /// <summary>A name that the script has looked up, and that Redis has but Synod lacks.</summary>
    public string? Missing { get; set; }

    /// <summary>
    /// The error with which a library function has returned. It ends all calls up to the innermost one from a library.
    /// That is usually <c>pcall</c>, which then needs no exception.
    /// </summary>
    public LuaException? Failure { get; set; }

    /// <summary>The first free place of the stack.</summary>
    public int Top { get; private set; }

    public int Depth { get; private set; }

    public LuaFrame Frame { get; private set; } = null!;

    /// <summary>The memory of the stack and the calls.</summary>
    public long Bytes => (SlotBytes * (long)_stack.Length) + (FrameBytes * (long)_frames.Count);

    /// <summary>The source and line of the innermost call that is no library function.</summary>
    public string? Place => PlaceOf(_frames.Take(Depth).LastOrDefault(static frame => frame.Closure is not null));

    /// <summary>The reference is valid until the stack grows.</summary>
    public ref LuaValue this[int slot] => ref _stack[slot];

    /// <summary>The named limits of nesting fit the usual threads. This guards one with a smaller stack.</summary>
    public static void RequireThreadStack()
    {
        if (!RuntimeHelpers.TryEnsureSufficientExecutionStack())
        {
            throw new LimitException(KnownErrors.DeepScript);
        }
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void Push(LuaValue value)
    {
        _stack[Top++] = value;
        if (Top == _stack.Length)
        {
            Grow();
        }
    }

    public LuaValue Pop() => _stack[--Top];

    /// <summary>Adds nils, or removes values and ends the scope of their variables.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void SetTop(int top)
    {
        if (top > Top || _open.Count > 0)
        {
            Adjust(top);
        }
        Top = top;
    }

    /// <summary>The slot of a global in <see cref="OwnGlobals"/>, or -1.</summary>
    public int SlotOfGlobal(string? name)
    {
        var slot = OwnGlobals.Length - 1;
        while (slot >= 0 && OwnGlobals[slot] != name)
        {
            slot--;
        }
        return slot;
    }

    /// <summary>Lets the garbage collector free the values that were removed from the stack.</summary>
    public void ClearUnused()
    {
        Array.Clear(_stack, Top, _stack.Length - Top);
        for (var i = Depth; i < _frames.Count; i++)
        {
            _frames[i].Closure = null;
        }
    }

    public Upvalue Capture(int slot)
    {
        var index = _open.Count;
        for (; index > 0 && _open[index - 1].Slot >= slot; index--)
        {
            Work.Spend(1);
        }
        if (index == _open.Count || _open[index].Slot != slot)
        {
            _open.Insert(index, new Upvalue { Slot = slot });
        }
        return _open[index];
    }

    /// <summary>Calls the function at a place with the values above it. Its results replace them all.</summary>
    public void Call(int slot, int wanted)
    {
        if (Run(slot, wanted) is { } error)
        {
            throw error;
        }
    }

    /// <summary>Calls a function, and returns its first result.</summary>
    public LuaValue Call(LuaValue function, params ReadOnlySpan<LuaValue> arguments)
    {
        var slot = Top;
        Work.Spend(CallSteps + arguments.Length);
        Push(function);
        foreach (var argument in arguments)
        {
            Push(argument);
        }
        Call(slot, 1);
        return Pop();
    }

    /// <summary>
    /// Calls as <see cref="Call(int, int)"/> does. After an error, the stack ends before the function.
    /// </summary>
    public LuaException? TryCall(int slot, int wanted)
    {
        var (depth, nesting, steps) = (Depth, _nesting, FailureSteps);
        LuaException? error;
        try
        {
            if ((error = Run(slot, wanted)) is null)
            {
                return null;
            }
        }
        catch (LuaException thrown)
        {
            (error, steps) = (thrown, ErrorSteps * (1 + _nesting - nesting));
        }
        Work.Spend(steps);
        (Depth, _nesting, Frame) = (depth, nesting, depth == 0 ? null! : _frames[depth - 1]);
        SetTop(slot);
        return error;
    }

    /// <summary>Begins a call. Returns false if it has already ended, because a library has run it.</summary>
    public bool Enter(int slot, int wanted)
    {
        Work.Spend(CallSteps);
        if (_stack[slot].Reference is not LuaFunction function)
        {
            var handler = LuaOperators.MetamethodOf(this, _stack[slot], "__call");
            function = handler.Reference as LuaFunction ?? throw LuaOperators.TypeError(this, "call", _stack[slot], 0);
            Work.Spend(Top - slot);
            Push(default);
            Array.Copy(_stack, slot, _stack, slot + 1, Top - slot - 1);
            _stack[slot] = handler;
        }
        if (Depth == _frames.Count)
        {
            Memory.Count(Depth < FramesMax ? FrameBytes : throw Error("stack overflow"));
            _frames.Add(new LuaFrame());
        }
        var frame = Frame = _frames[Depth++];
        (frame.Closure, frame.Next, frame.Slot, frame.Base, frame.Wanted) =
            (function as LuaClosure, 0, slot, slot + 1, wanted);
        if (frame.Closure is { } closure)
        {
            LuaMachine.TakeArguments(this, closure.Prototype);
            return true;
        }
        var count = ((NativeFunction)function).Body(new LuaCall(this, slot + 1, Top - slot - 1));
        if (Failure is null)
        {
            Leave(Top - count, wanted);
        }
        return Failure is not null;
    }

    /// <summary>Ends the running call. Its results are the values from a place on.</summary>
    public void Leave(int first, int wanted)
    {
        var (slot, count) = (Frame.Slot, Top - first);
        Work.Spend((count + 1) / 2);
        Close(slot);
        if (count == 1)
        {
            _stack[slot] = _stack[first];
        }
        else
        {
            _stack.AsSpan(first, count).CopyTo(_stack.AsSpan(slot));
        }
        (Top, Frame) = (slot + count, --Depth == 0 ? null! : _frames[Depth - 1]);
        if (wanted != AllValues && wanted != count)
        {
            SetTop(slot + wanted);
        }
    }

    /// <summary>The frame of a call: 0 is the running one, and 1 its caller.</summary>
    public LuaFrame? FrameAt(long level) => level >= 0 && level < Depth ? _frames[Depth - 1 - (int)level] : null;

    /// <summary>
    /// Creates an error whose text begins with the source and line of a call, if a script runs there.
    /// </summary>
    public LuaException Error(string message, long level = 0)
    {
        if (Missing is not null && message.Contains("a nil value", StringComparison.Ordinal))
        {
            // A script may test whether a function exists. It must not use a missing one and continue.
            throw new LimitException($"ERR scripts of Synod cannot use {Missing}; nothing was changed");
        }
        return Raise(Memory.Count(PlaceOf(FrameAt(level)) is { } place ? $"{place}: {message}" : message));
    }

    public LuaException Raise(LuaValue error) => new(error, PlaceOf(FrameAt(0)) ?? PlaceOf(FrameAt(1)));

    private static string? PlaceOf(LuaFrame? frame) => frame?.Running is { } running
        ? FormattableString.Invariant($"{frame.Closure!.Prototype.Source}:{running.Line}") : null;

    /// <summary>Returns the <see cref="Failure"/> that has ended the call, or null.</summary>
    private LuaException? Run(int slot, int wanted)
    {
        if (++_nesting > NestingMax)
        {
            throw Error("C stack overflow");
        }
        RequireThreadStack();
        if (Enter(slot, wanted))
        {
            LuaMachine.Run(this);
        }
        (var failure, Failure) = (Failure, null);
        _nesting -= failure is null ? 1 : 0;
        return failure;
    }

    private void Adjust(int top)
    {
        Work.Spend(Math.Max(0, top - Top));
        while (Top < top)
        {
            Push(default);
        }
        Close(top);
    }

    private void Grow()
    {
        Memory.Count(SlotBytes * (long)_stack.Length);
        Array.Resize(ref _stack, 2 * _stack.Length);
    }

    private void Close(int top)
    {
        while (_open.Count > 0 && _open[^1] is var upvalue && upvalue.Slot >= top)
        {
            (upvalue.Value, upvalue.Slot) = (_stack[upvalue.Slot], -1);
            _open.RemoveAt(_open.Count - 1);
        }
    }
}
