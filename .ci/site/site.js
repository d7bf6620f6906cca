// Videos play while they are visible, unless the reader prefers reduced motion.
if (!matchMedia("(prefers-reduced-motion: reduce)").matches) {
  const observer = new IntersectionObserver((entries) => {
    for (const { target: video, isIntersecting } of entries) {
      if (isIntersecting) {
        // If the browser blocks autoplay, the controls still work.
        video.play().catch(() => {});
      } else {
        video.pause();
      }
    }
  });
  document.querySelectorAll("video").forEach((video) => observer.observe(video));
}

// Marks the tables that overflow, for site.css, and labels their cells with the column headings.
function stackWideTables() {
  for (const wrapper of document.querySelectorAll(".table-wrapper")) {
    if (wrapper.scrollWidth > wrapper.clientWidth) {
      wrapper.classList.add("stacked");
      const headings = wrapper.querySelectorAll("th");
      for (const cell of wrapper.querySelectorAll("td")) {
        cell.dataset.label = headings[cell.cellIndex].textContent;
      }
    }
  }
}
stackWideTables();
document.fonts.ready.then(stackWideTables);
addEventListener("resize", stackWideTables);
