package io.reactivelock.spring.locked;

import io.reactivelock.shared.internal.bytecode.ClassFiles;
import java.lang.classfile.CodeElement;
import java.lang.classfile.Label;
import java.lang.classfile.Opcode;
import java.lang.classfile.TypeKind;
import java.lang.classfile.instruction.ArrayLoadInstruction;
import java.lang.classfile.instruction.ArrayStoreInstruction;
import java.lang.classfile.instruction.BranchInstruction;
import java.lang.classfile.instruction.ConstantInstruction;
import java.lang.classfile.instruction.ConvertInstruction;
import java.lang.classfile.instruction.ExceptionCatch;
import java.lang.classfile.instruction.FieldInstruction;
import java.lang.classfile.instruction.InvokeDynamicInstruction;
import java.lang.classfile.instruction.InvokeInstruction;
import java.lang.classfile.instruction.LabelTarget;
import java.lang.classfile.instruction.LoadInstruction;
import java.lang.classfile.instruction.LookupSwitchInstruction;
import java.lang.classfile.instruction.MonitorInstruction;
import java.lang.classfile.instruction.NewMultiArrayInstruction;
import java.lang.classfile.instruction.NewObjectInstruction;
import java.lang.classfile.instruction.NewPrimitiveArrayInstruction;
import java.lang.classfile.instruction.NewReferenceArrayInstruction;
import java.lang.classfile.instruction.OperatorInstruction;
import java.lang.classfile.instruction.ReturnInstruction;
import java.lang.classfile.instruction.StackInstruction;
import java.lang.classfile.instruction.StoreInstruction;
import java.lang.classfile.instruction.SwitchCase;
import java.lang.classfile.instruction.TableSwitchInstruction;
import java.lang.classfile.instruction.ThrowInstruction;
import java.lang.classfile.instruction.TypeCheckInstruction;
import java.lang.constant.ClassDesc;
import java.lang.constant.DirectMethodHandleDesc;
import java.lang.constant.DirectMethodHandleDesc.Kind;
import java.lang.constant.MethodTypeDesc;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Follows the bean and the parameters of an entry through the variables and the operand stack of one method, and
 * reports the operands of each call. A value is {@link #BEAN}, a parameter's position, or {@link #UNKNOWN}. As in the
 * JVM, a long or a double takes two slots. It reads the code once, from top to bottom, and keeps only what all branches
 * agree on.
 */
final class ValueTracker {
    static final int UNKNOWN = -1;
    static final int BEAN = -2;

    /** Receives classes by their internal names. */
    interface Listener {
        boolean holdsBean(String field, String type);

        void onNew(String type);

        /** Also reports the target of a lambda or a method reference. The operands begin with the receiver, if any. */
        void onCall(String owner, String method, boolean isVirtual, List<Integer> operands);
    }

    private record Frame(Map<Integer, Integer> locals, List<Integer> stack) {
        Frame copy() {
            return new Frame(new HashMap<>(locals), new ArrayList<>(stack));
        }

        Frame retainCommon(Frame other) {
            locals.entrySet().retainAll(other.locals.entrySet());
            for (int i = 0; i < stack.size(); i++) {
                if (i >= other.stack.size() || !stack.get(i).equals(other.stack.get(i))) {
                    stack.set(i, UNKNOWN);
                }
            }
            return this;
        }
    }

    private final Listener listener;
    private final Map<Label, Frame> jumps = new HashMap<>();
    private final Map<Label, List<Label>> handlers = new HashMap<>();

    /** The variables that a suspending Kotlin function saves in its continuation, and restores when it resumes. */
    private final Map<String, Integer> saved = new HashMap<>();

    private Frame frame = new Frame(new HashMap<>(), new ArrayList<>());
    private boolean fallsThrough = true;

    ValueTracker(Listener listener, MethodTypeDesc type, List<Integer> operands) {
        this.listener = listener;
        int receivers = operands.size() - type.parameterCount();
        int slot = 0;
        for (int i = 0; i < operands.size(); i++) {
            frame.locals().put(slot, operands.get(i));
            slot += i < receivers ? 1 : slots(type.parameterType(i - receivers));
        }
    }

    void track(CodeElement element) {
        switch (element) {
            case InvokeInstruction call -> invoke(call);
            case InvokeDynamicInstruction call -> invokeDynamic(call);
            case LoadInstruction load ->
                push(
                        frame.locals().getOrDefault(load.slot(), UNKNOWN),
                        load.typeKind().slotSize());
            case StoreInstruction store ->
                frame.locals().put(store.slot(), pop(store.typeKind().slotSize()));
            case FieldInstruction field -> access(field);
            case NewObjectInstruction created -> {
                listener.onNew(created.className().asInternalName());
                replace(0, 1);
            }
            case NewPrimitiveArrayInstruction _, NewReferenceArrayInstruction _ -> replace(1, 1);
            case NewMultiArrayInstruction array -> replace(array.dimensions(), 1);
            case ArrayLoadInstruction load -> replace(2, load.typeKind().slotSize());
            case ArrayStoreInstruction store -> pop(2 + store.typeKind().slotSize());
            case TypeCheckInstruction check when check.opcode() == Opcode.INSTANCEOF -> replace(1, 1);
            case ConstantInstruction constant -> replace(0, constant.typeKind().slotSize());
            case ConvertInstruction cast ->
                replace(cast.fromType().slotSize(), cast.toType().slotSize());
            case OperatorInstruction operator -> compute(operator);
            case StackInstruction change -> rearrange(change.opcode());
            case MonitorInstruction _ -> pop(1);
            case BranchInstruction branch -> branch(branch);
            case TableSwitchInstruction table -> select(table.cases(), table.defaultTarget());
            case LookupSwitchInstruction lookup -> select(lookup.cases(), lookup.defaultTarget());
            case ReturnInstruction _, ThrowInstruction _ -> fallsThrough = false;
            case ExceptionCatch block ->
                handlers.computeIfAbsent(block.tryStart(), _ -> new ArrayList<>())
                        .add(block.handler());
            case LabelTarget target -> arriveAt(target.label());
            default -> {}
        }
    }

    // Calls

    private void invoke(InvokeInstruction call) {
        List<Integer> operands = popArguments(call.typeSymbol());
        if (call.opcode() != Opcode.INVOKESTATIC) {
            operands.addFirst(pop(1));
        }
        push(UNKNOWN, slots(call.typeSymbol().returnType()));
        boolean isVirtual = call.opcode() != Opcode.INVOKESPECIAL;
        listener.onCall(call.owner().asInternalName(), ClassFiles.signature(call), isVirtual, operands);
    }

    private void invokeDynamic(InvokeDynamicInstruction call) {
        List<Integer> operands = popArguments(call.typeSymbol());
        push(UNKNOWN, slots(call.typeSymbol().returnType()));
        if (internalName(call.bootstrapMethod().owner()).equals("java/lang/invoke/LambdaMetafactory")
                && call.bootstrapArgs().get(1) instanceof DirectMethodHandleDesc target) {
            boolean isConstructor = target.kind() == Kind.CONSTRUCTOR;
            int count = target.invocationType().parameterCount() + (isConstructor ? 1 : 0);
            operands.addAll(isConstructor ? 0 : operands.size(), Collections.nCopies(count - operands.size(), UNKNOWN));
            listener.onCall(
                    internalName(target.owner()),
                    target.methodName() + target.lookupDescriptor(),
                    target.kind() != Kind.SPECIAL && target.kind() != Kind.INTERFACE_SPECIAL,
                    operands);
        }
    }

    private List<Integer> popArguments(MethodTypeDesc type) {
        List<Integer> values = new ArrayList<>();
        type.parameterList().reversed().forEach(parameter -> values.addFirst(pop(slots(parameter))));
        return values;
    }

    private static int slots(ClassDesc type) {
        return TypeKind.from(type).slotSize();
    }

    private static String internalName(ClassDesc type) {
        String descriptor = type.descriptorString();
        return type.isClassOrInterface() ? descriptor.substring(1, descriptor.length() - 1) : descriptor;
    }

    // Values

    private void access(FieldInstruction field) {
        Opcode opcode = field.opcode();
        String name = field.name().stringValue();
        int size = slots(field.typeSymbol());
        boolean isRead = opcode == Opcode.GETFIELD || opcode == Opcode.GETSTATIC;
        int stored = pop(isRead ? 0 : size);
        pop(opcode == Opcode.GETFIELD || opcode == Opcode.PUTFIELD ? 1 : 0);
        if (isRead) {
            boolean isBean = listener.holdsBean(name, internalName(field.typeSymbol()));
            push(isBean ? BEAN : saved.getOrDefault(name, UNKNOWN), size);
        } else if (name.matches("[LIJ]\\$\\d+")) {
            saved.put(name, stored);
        }
    }

    private void compute(OperatorInstruction operator) {
        int size = operator.typeKind().slotSize();
        switch (operator.opcode()) {
            case ARRAYLENGTH, INEG, LNEG, FNEG, DNEG -> replace(size, size);
            case LSHL, LSHR, LUSHR -> replace(size + 1, size);
            case LCMP, DCMPL, DCMPG -> replace(2 * size, 1);
            default -> replace(2 * size, size);
        }
    }

    private void rearrange(Opcode opcode) {
        switch (opcode) {
            case POP -> pop(1);
            case POP2 -> pop(2);
            case SWAP -> {
                duplicate(1, 1);
                pop(1);
            }
            default -> {
                int form = opcode.bytecode() - Opcode.DUP.bytecode(); // DUP, DUP_X1, DUP_X2, and the same for DUP2
                duplicate(form / 3 + 1, form % 3);
            }
        }
    }

    /** Copies the top slots, and inserts the copy below the given number of further slots. */
    private void duplicate(int slots, int skipped) {
        List<Integer> top = new ArrayList<>();
        for (int i = 0; i < slots + skipped; i++) {
            top.add(0, pop(1));
        }
        frame.stack().addAll(top.subList(skipped, top.size()));
        frame.stack().addAll(top);
    }

    private void replace(int popped, int pushed) {
        pop(popped);
        push(UNKNOWN, pushed);
    }

    private void push(int value, int slots) {
        frame.stack().addAll(Collections.nCopies(slots, value));
    }

    /**
     * Returns the lowest of the slots. The stack omits the unknown values at its bottom, such as a caught exception.
     */
    private int pop(int slots) {
        int value = UNKNOWN;
        for (int i = 0; i < slots; i++) {
            value = frame.stack().isEmpty() ? UNKNOWN : frame.stack().removeLast();
        }
        return value;
    }

    // Branches

    private void branch(BranchInstruction branch) {
        String name = branch.opcode().name();
        fallsThrough = name.startsWith("IF");
        pop(name.contains("CMP") ? 2 : fallsThrough ? 1 : 0);
        jumpTo(branch.target());
    }

    private void select(List<SwitchCase> cases, Label otherwise) {
        pop(1);
        cases.forEach(each -> jumpTo(each.target()));
        jumpTo(otherwise);
        fallsThrough = false;
    }

    private void jumpTo(Label target) {
        jumps.merge(target, frame.copy(), Frame::retainCommon);
    }

    private void arriveAt(Label label) {
        Frame jumped = jumps.remove(label);
        if (jumped != null) {
            frame = fallsThrough ? jumped.retainCommon(frame) : jumped;
        }
        fallsThrough |= jumped != null;
        for (Label handler : handlers.getOrDefault(label, List.of())) {
            jumps.merge(handler, new Frame(new HashMap<>(frame.locals()), new ArrayList<>()), Frame::retainCommon);
        }
    }
}
