"""Finds what is cut off when a phone of 360 by 740 px shows its pages at 200 %."""

ZOOMED = {"width": 180, "height": 370}

CUT_OFF = """() => {
    const screen = document.getElementById('screen');
    if (!screen || matchMedia('print').matches) return [];
    const [faults, range] = [[], document.createRange()];
    const texts = document.createTreeWalker(screen, NodeFilter.SHOW_TEXT);
    while (texts.nextNode()) {
        const { data, parentElement: parent } = texts.currentNode;
        if (!data.trim() || !parent.checkVisibility({ opacityProperty: true })) continue;
        range.selectNode(texts.currentNode);
        const box = range.getBoundingClientRect();
        const frame = parent.closest('button, .button, .chip, label, .card, body').getBoundingClientRect();
        const [left, right] = [Math.max(0, frame.left), Math.min(innerWidth, frame.right)];
        if (box.width && (box.left < left - 1 || box.right > right + 1)) faults.push(`cut off: ${data}`);
        if (range.getClientRects().length > 2 + data.length / 4) faults.push(`squeezed: ${data}`);
    }
    for (const part of screen.querySelectorAll('.sheet, .page, .menu')) {
        const isLow = part.getBoundingClientRect().bottom > innerHeight + 1;
        if (isLow || part.scrollWidth > part.clientWidth + 1) faults.push(`larger than the screen: ${part.className}`);
    }
    return faults;
}"""


def cut_off(page):
    size = page.viewport_size
    page.set_viewport_size(ZOOMED)
    faults = page.evaluate(CUT_OFF)
    page.set_viewport_size(size)
    return faults
